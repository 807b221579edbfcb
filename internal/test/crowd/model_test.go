package crowd

import "slices"

// model is start-time fair queueing on one large worker. Unlike a real scheduler, it knows how long each job will take.
type model struct {
	w          *world
	cpus, gpus int     // that are free
	virtual    float64 // the highest start tag that has had its turn
	finishTag  map[*tenant]float64
	running    map[*tenant]int
	waiting    []tagged // by their start tags
}

type tagged struct {
	*call
	startTag float64
}

func onModel(w *world) func(*call) {
	m := &model{w: w, cpus: w.Workers * w.CPUs, gpus: w.Workers * w.GPUs, finishTag: map[*tenant]float64{}, running: map[*tenant]int{}}
	return m.submit
}

func (m *model) submit(c *call) {
	dominant := 1 / float64(m.w.CPUs)
	if c.GPUs > 0 {
		dominant = max(dominant, float64(c.GPUs)/float64(m.w.GPUs))
	}

	tag := max(m.virtual, m.finishTag[c.tenant])
	m.finishTag[c.tenant] = tag + dominant*c.length.Seconds()/float64(c.Weight)

	at := len(m.waiting)
	for at > 0 && m.waiting[at-1].startTag > tag {
		at--
	}
	m.waiting = slices.Insert(m.waiting, at, tagged{c, tag})
	m.startNext()
}

func (m *model) fits(c tagged) bool { return m.cpus > 0 && c.GPUs <= m.gpus }

func (m *model) isGuaranteed(c tagged) bool { return m.fits(c) && m.running[c.tenant] < c.Guarantee }

func (m *model) startNext() {
	if at := slices.IndexFunc(m.waiting, m.isGuaranteed); at >= 0 {
		m.start(at)
	} else if at := slices.IndexFunc(m.waiting, m.fits); at >= 0 {
		m.virtual = max(m.virtual, m.waiting[at].startTag)
		m.start(at)
	}
}

func (m *model) start(at int) {
	c := m.waiting[at].call
	m.waiting = slices.Delete(m.waiting, at, at+1)
	m.hold(c, 1)

	m.w.start(c, func() {
		m.hold(c, -1)
		m.startNext()
		m.w.reply(c)
	})
}

func (m *model) hold(c *call, jobs int) {
	m.running[c.tenant] += jobs
	m.cpus -= jobs
	m.gpus -= jobs * c.GPUs
}
