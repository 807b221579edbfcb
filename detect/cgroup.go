package detect

import (
	"errors"
	"fmt"
	"io/fs"
	"math/bits"
	"path"
	"strconv"
	"strings"

	"github.com/proffer-go/proffer/internal/task/cgroup"
	"github.com/proffer-go/proffer/resource"
)

// cgroupLimits returns the lowest limits for this process. It supports both versions of control groups, and hosts that
// use both.
func (p procFS) cgroupLimits() (CgroupLimits, error) {
	groups, err := p.groups()
	if err != nil {
		return CgroupLimits{}, fmt.Errorf("cgroup: %w", err)
	}
	var l CgroupLimits
	for _, read := range []func(cgroup.Dirs, *CgroupLimits) error{p.cpuQuotas, p.cpuSets, p.memoryLimits} {
		if err := read(groups, &l); err != nil {
			return CgroupLimits{}, fmt.Errorf("cgroup: %w", err)
		}
	}
	return l, nil
}

// groups returns the directories of this process's control groups.
func (p procFS) groups() (cgroup.Dirs, error) {
	membership, err := p.read("proc/self/cgroup")
	if err != nil {
		return nil, err
	}
	mountinfo, err := p.read("proc/self/mountinfo")
	if err != nil {
		return nil, err
	}
	dirs, err := cgroup.Find(membership, mountinfo)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errMalformed, err)
	}
	return dirs, nil
}

// each calls use with the content of every file of that name in dirs. It skips missing and blank files.
func (p procFS) each(dirs []string, file string, use func(dir, text string) error) error {
	for _, dir := range dirs {
		text, err := p.read(path.Join(dir, file))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		if text = strings.TrimSpace(text); text == "" {
			continue
		}
		if err := use(dir, text); err != nil {
			return fmt.Errorf("/%s/%s: %w", dir, file, err)
		}
	}
	return nil
}

func (p procFS) cpuQuotas(g cgroup.Dirs, l *CgroupLimits) error {
	err := p.each(g[""], "cpu.max", func(_, text string) error {
		fields := strings.Fields(text)
		if len(fields) != 2 {
			return fmt.Errorf("%w: %q", errMalformed, text)
		}
		return l.quota(fields[0], fields[1])
	})
	if err != nil {
		return err
	}
	return p.each(g["cpu"], "cpu.cfs_quota_us", func(dir, quota string) error {
		period, err := p.read(path.Join(dir, "cpu.cfs_period_us"))
		if err != nil {
			return err
		}
		return l.quota(quota, strings.TrimSpace(period))
	})
}

// quota adds a limit of this many microseconds per period. "max" and "-1" mean no limit.
func (l *CgroupLimits) quota(quota, period string) error {
	if quota == "max" || quota == "-1" {
		return nil
	}
	q, errQ := strconv.ParseUint(quota, 10, 64)
	p, errP := strconv.ParseUint(period, 10, 64)
	if errQ != nil || errP != nil || q == 0 || p == 0 {
		return fmt.Errorf("%w: quota %q per period %q", errMalformed, quota, period)
	}
	hi, lo := bits.Mul64(q, 1000)
	if hi >= p {
		return nil // more than 2^64 thousandths: not a real limit
	}
	thousandths, _ := bits.Div64(hi, lo, p)
	l.cpus(max(thousandths, 1))
	return nil
}

// cpuSets only reads the nearest group with a cpu set, because sets of groups above it include that set.
func (p procFS) cpuSets(g cgroup.Dirs, l *CgroupLimits) error {
	for _, f := range []struct{ controller, file string }{
		{"", "cpuset.cpus.effective"}, {"cpuset", "cpuset.effective_cpus"}, {"cpuset", "cpuset.cpus"},
	} {
		err := p.each(g[f.controller], f.file, func(_, text string) error {
			n, err := countCPUList(text)
			l.cpus(uint64(n) * 1000)
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (p procFS) memoryLimits(g cgroup.Dirs, l *CgroupLimits) error {
	use := func(_, text string) error { return l.memory(text) }
	if err := p.each(g[""], "memory.max", use); err != nil {
		return err
	}
	if err := p.each(g["memory"], "memory.limit_in_bytes", use); err != nil {
		return err
	}
	// A container does not see the groups above its own. Version 1 reports their lowest limit here.
	return p.each(g["memory"], "memory.stat", func(_, text string) error {
		for line := range strings.SplitSeq(text, "\n") {
			if limit, found := strings.CutPrefix(line, "hierarchical_memory_limit "); found {
				return l.memory(limit)
			}
		}
		return nil
	})
}

// unlimitedMemory is the smallest value that means "no limit" in version 1. Its default is almost the largest int64.
const unlimitedMemory = 1 << 62

func (l *CgroupLimits) memory(text string) error {
	if text == "max" {
		return nil
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil || n == 0 {
		return fmt.Errorf("%w: limit %q", errMalformed, text)
	}
	if n < unlimitedMemory && (l.MemoryBytes == 0 || n < l.MemoryBytes) {
		l.MemoryBytes = n
	}
	return nil
}

func (l *CgroupLimits) cpus(thousandths uint64) {
	n := resource.Scalar(min(thousandths, uint64(resource.MaxScalar)))
	if n > 0 && (l.CPUs == 0 || n < l.CPUs) {
		l.CPUs = n
	}
}
