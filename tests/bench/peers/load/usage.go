package main

import (
	"fmt"
	"os"
	"syscall"
	"time"
)

// A usage is a reading of the counts and of the CPU time of the server, this program and the machine.
type usage struct {
	tally
	at                                         time.Time
	serverSeconds, loadSeconds, machineSeconds float64
}

func (b *bench) usage() usage {
	var own syscall.Rusage
	b.ledger.failed(syscall.Getrusage(syscall.RUSAGE_SELF, &own))
	server, err := cgroupSeconds(b.cgroup)
	b.ledger.failed(err)
	machine, err := machineSeconds()
	b.ledger.failed(err)
	return usage{b.ledger.tally(), time.Now(), server, float64(own.Utime.Nano()+own.Stime.Nano()) / 1e9, machine}
}

// machineSeconds includes the time that a hypervisor gave to other machines.
func machineSeconds() (float64, error) {
	const ticksPerSecond = 100
	var user, nice, system, idle, ioWait, irq, softIrq, steal float64
	stat, err := os.ReadFile("/proc/stat")
	if err == nil {
		_, err = fmt.Sscan(string(stat[len("cpu"):]), &user, &nice, &system, &idle, &ioWait, &irq, &softIrq, &steal)
	}
	return (user + nice + system + irq + softIrq + steal) / ticksPerSecond, err
}

// cgroupSeconds reads a control group of version 1 or 2. A server without a group reads as 0.
func cgroupSeconds(group string) (used float64, err error) {
	if group == "" {
		return 0, nil
	}
	if nanos, err := os.ReadFile("/sys/fs/cgroup/cpuacct/" + group + "/cpuacct.usage"); err == nil {
		_, err = fmt.Sscan(string(nanos), &used)
		return used / 1e9, err
	}
	stat, err := os.ReadFile("/sys/fs/cgroup/" + group + "/cpu.stat")
	if err == nil {
		_, err = fmt.Sscanf(string(stat), "usage_usec %f", &used)
	}
	return used / 1e6, err
}
