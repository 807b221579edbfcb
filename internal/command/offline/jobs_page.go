package offline

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/workload"
)

//go:embed jobs_page.html
var jobsPageText string

var jobsPageTemplate = template.Must(template.New("jobs").Parse(jobsPageText))

// jobsPage collects the data for the page about a replay.
type jobsPage struct {
	began      time.Duration // the first submission
	ended      time.Duration // since then
	cpus, gpus usage
	waits      []int // jobs in each of waitClasses
}

// usage is what happened to one resource over time.
type usage struct{ used, waiting, lost series }

// add records a run that needs an amount. Times count from began.
func (u *usage) add(s workload.Start, began time.Duration, amount float64) {
	at := s.At - began
	u.used.add(at, at+s.Runs, amount)
	u.waiting.add(max(s.Job.Submitted, s.Requeued)-began, at, amount)
	if s.Stopped {
		u.lost.add(at, at+s.Runs, amount)
	}
}

// waitClasses are the upper limits of the classes of waiting times. The last class has no limit.
var waitClasses = []struct {
	most time.Duration
	name string
}{
	{0, "none"}, {time.Minute, "up to 1 min"}, {10 * time.Minute, "up to 10 min"}, {time.Hour, "up to 1 h"}, {6 * time.Hour, "up to 6 h"},
	{day, "up to 1 day"}, {7 * day, "up to 1 week"}, {math.MaxInt64, "longer"},
}

// behindTexts describes the values of --behind.
var behindTexts = map[queue.Behind]string{
	queue.Wait:     "Jobs start in their order.",
	queue.Backfill: "While a job does not fit, others start if that does not delay it, by the times that they asked for.",
	queue.Pass:     "While a job does not fit, others start.",
}

func newJobsPage(t *workload.Trace) *jobsPage {
	return &jobsPage{began: t.Jobs[0].Submitted, waits: make([]int, len(waitClasses))}
}

// started records the start of a job.
func (p *jobsPage) started(s workload.Start) {
	p.cpus.add(s, p.began, s.Job.CPUs())
	p.gpus.add(s, p.began, s.Job.GPUs())
	p.ended = max(p.ended, s.At-p.began+s.Runs)
	if s.Stopped {
		return
	}
	for i, c := range waitClasses {
		if s.At-s.Job.Submitted <= c.most {
			p.waits[i]++
			break
		}
	}
}

// bar is a part of a whole, in percent.
type bar struct {
	Name string
	Part float64
	Text string
}

// chart is an amount over time. Ticks are in percent of its height and width.
type chart struct {
	Title, About string
	Area         string // path in a box of 1000 by 100
	Levels       []tick
	Times        []tick
}

type tick struct {
	At   float64
	Text string
}

// Down is At, measured from the top.
func (m tick) Down() float64 { return 100 - m.At }

// write writes the page.
func (p *jobsPage) write(o jobsOptions, t *workload.Trace, r *workload.Result) error {
	name := filepath.Base(o.trace)
	if name == "-" {
		name = "Standard input"
	}
	data := map[string]any{"Trace": name, "CPUs": amountText(r.CPUs), "Rules": rulesText(o.Queue, t), "Figures": o.figures(t, r), "Roles": roleBars(r)}
	if r.GPUs > 0 {
		data["GPUs"] = amountText(r.GPUs)
	}
	if t.Endless {
		bars := []bar{{"cpus", 100 * r.Utilisation, percentText(r.Utilisation)}}
		if r.GPUs > 0 {
			bars = append(bars, bar{"gpus", 100 * r.GPUUtilisation, percentText(r.GPUUtilisation)})
		}
		data["Allocated"] = bars
	} else {
		charts := p.charts("Processors", &p.cpus, r.CPUs, r.Stops > 0)
		if r.GPUs > 0 {
			charts = append(charts, p.charts("GPUs", &p.gpus, r.GPUs, r.LostGPUSeconds > 0)...)
		}
		data["Charts"], data["Waits"] = charts, p.waitBars(r.Jobs)
	}
	var text bytes.Buffer
	if err := jobsPageTemplate.Execute(&text, data); err != nil {
		return err
	}
	return os.WriteFile(o.html, text.Bytes(), 0o644)
}

// rulesText describes the settings of the queue.
func rulesText(cfg queue.Config, t *workload.Trace) string {
	text := behindTexts[cfg.Behind]
	if t.Endless {
		text = "Jobs never end. A job that does not fit at once is dropped."
	}
	var reasons []string
	for _, name := range []string{"guarantees", "shares", "priority"} {
		if cfg.Reclaim&reclaims[name] != 0 {
			reasons = append(reasons, name)
		}
	}
	if len(reasons) > 0 {
		text += " Jobs are stopped for " + strings.Join(reasons, " and ") + "."
	}
	if cfg.HalfLife > 0 {
		text += " Past use counts, with a half-life of " + spanText(cfg.HalfLife) + "."
	}
	switch cfg.Fill {
	case queue.Spread:
		text += " A job goes to the emptiest machine."
	case queue.LeastWaste:
		text += " A job goes where it takes the least from later jobs with gpus."
	}
	return text
}

// charts draws the use of a resource of which the machines have total.
func (p *jobsPage) charts(name string, u *usage, total float64, lost bool) []chart {
	charts := []chart{p.chart(name+" in use", &u.used, total), p.chart(name+" that waiting jobs need", &u.waiting, 0)}
	if lost {
		charts = append(charts, p.chart(name+" whose work was lost in a stop", &u.lost, 0))
	}
	return charts
}

// chart draws a series with top as the upper end of the scale; 0: the largest value.
func (p *jobsPage) chart(title string, s *series, top float64) chart {
	means := s.means(p.ended)
	step := levelStep(max(top, slices.Max(append(means, 1))))
	if top == 0 {
		top = step * math.Ceil(slices.Max(append(means, 1))/step)
	}
	c := chart{Title: title, About: "Each step is the mean of " + spanText(s.width()) + "."}
	for y := 0.0; y < 0.9*top; y += step { // a line nearer to the top would cover its text
		c.Levels = append(c.Levels, tick{100 * y / top, amountText(y)})
	}
	c.Levels = append(c.Levels, tick{100, amountText(top)})
	for at, every := time.Duration(0), timeStep(p.ended); at <= p.ended; at += every {
		c.Times = append(c.Times, tick{100 * float64(at) / float64(max(p.ended, 1)), spanText(at)})
	}
	var area strings.Builder
	area.WriteString("M0 100")
	for i, m := range means {
		left := time.Duration(i) * s.width()
		right := left + min(s.width(), p.ended-left)
		fmt.Fprintf(&area, "V%.1fH%.1f", 100-100*m/top, 1000*float64(right)/float64(p.ended))
	}
	c.Area = area.String() + "V100Z"
	return c
}

// levelStep returns a round distance between the lines of a scale up to top.
func levelStep(top float64) float64 {
	for step := math.Pow(10, math.Floor(math.Log10(top))-1); ; step *= 10 {
		for _, by := range []float64{1, 2, 2.5, 5} {
			if step*by*4 >= top {
				return step * by
			}
		}
	}
}

// timeStep returns a round distance between the marks of a time scale.
func timeStep(span time.Duration) time.Duration {
	steps := []time.Duration{time.Second, 5 * time.Second, 15 * time.Second, time.Minute, 5 * time.Minute, 15 * time.Minute, time.Hour, 3 * time.Hour,
		6 * time.Hour, day, 2 * day, 5 * day, 10 * day, 20 * day, 50 * day, 100 * day, 200 * day, 500 * day}
	for _, s := range steps {
		if span/s <= 7 {
			return s
		}
	}
	return span / 7 / day * day
}

// spanText returns a duration in its largest unit.
func spanText(d time.Duration) string {
	if d == 0 {
		return "0"
	}
	for _, u := range []struct {
		length time.Duration
		name   string
	}{{day, "d"}, {time.Hour, "h"}, {time.Minute, "min"}} {
		if d >= u.length {
			return amountText(math.Round(10*float64(d)/float64(u.length))/10) + " " + u.name
		}
	}
	return amountText(d.Seconds()) + " s"
}

func amountText(x float64) string { return strconv.FormatFloat(x, 'f', -1, 64) }

func (p *jobsPage) waitBars(jobs int) (bars []bar) {
	for i, n := range p.waits {
		bars = append(bars, bar{waitClasses[i].name, 100 * float64(n) / float64(max(jobs, 1)), strconv.Itoa(n)})
	}
	return bars
}

// roleBars returns bars for the same roles that the command prints.
func roleBars(r *workload.Result) (bars []bar) {
	if len(r.Roles) < 2 {
		return nil
	}
	names, more := largestRoles(r)
	rest := 100.0
	for _, name := range names {
		part := 100 * r.Roles[name]
		rest -= part
		bars = append(bars, bar{string(name), part, fmt.Sprintf("%.1f %%", part)})
	}
	if more > 0 {
		bars = append(bars, bar{fmt.Sprintf("%d more", more), rest, fmt.Sprintf("%.1f %%", rest)})
	}
	return bars
}
