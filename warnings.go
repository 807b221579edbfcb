package proffer

import (
	"log/slog"
	"sync"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/transport/host"
)

// warnOfIgnored logs each setting that has no effect under Start. Package batch logs its own.
func (cfg Config) warnOfIgnored(log *slog.Logger) {
	warn := func(isSet bool, setting, cure string) {
		if isSet {
			log.Warn("a setting has no effect", "setting", setting, "cure", cure)
		}
	}

	warn(cfg.TLS != nil && cfg.Listen == "", "Config.TLS", "set Config.Listen, so that other processes can join")

	queue := cfg.Jobs.Queue
	warn(len(queue.Weights) > 0, "Config.Jobs.Queue.Weights", "call Cluster.SetWeight")
	warn(len(queue.Quota) > 0, "Config.Jobs.Queue.Quota", "call Cluster.SetQuota")
	warn(queue.HalfLife != 0, "Config.Jobs.Queue.HalfLife", "set Allocator.Rules.HalfLife in Config.Adjust")
	warn(queue.Share != nil, "Config.Jobs.Queue.Share", "set Allocator.Share in Config.Adjust")

	warn(cfg.Jobs.Preempted != nil, "Config.Jobs.Preempted",
		"Cluster.Jobs never borrows; pass batch.New to Cluster.RunScheduler, with msg.PreemptibleLabel")

	if cfg.Jobs.StoredLaunches {
		log.Warn("Resume comes too late for Cluster.Jobs, so a restart kills all running jobs",
			"setting", "Config.Jobs.StoredLaunches", "cure", "call batch.New and Resume, and then Cluster.RunScheduler")
	}
}

// emptyVolumes are the volumes of an agent without a directory. A framework may use them only to count disk, so they are no error.
type emptyVolumes struct {
	host.NoVolumes
	warnOnce func()
}

func newEmptyVolumes(log *slog.Logger) emptyVolumes {
	return emptyVolumes{warnOnce: sync.OnceFunc(func() {
		log.Warn("a volume can hold no file, because its agent has no Agent.Dir",
			"cure", "set Agent.Dir; or give the agents that have one an attribute, and choose it with offer.Where in FrameworkInfo.Constraints")
	})}
}

func (v emptyVolumes) Do(work agent.Volume) error {
	if work.Kind == agent.VolumeCreate {
		v.warnOnce()
	}
	return nil
}
