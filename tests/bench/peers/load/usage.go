package main

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"
)

const ticksPerSecond = 100

// A usage is a reading of the counts and of the CPU time of the server, this program and the machine.
type usage struct {
	tally
	at                                         time.Time
	serverSeconds, loadSeconds, machineSeconds float64
	frontSeconds                               float64
}

func (b *bench) usage() usage {
	var own syscall.Rusage
	b.ledger.failed(syscall.Getrusage(syscall.RUSAGE_SELF, &own))
	server, err := cgroupSeconds(b.cgroup)
	b.ledger.failed(err)
	machine, err := machineSeconds()
	b.ledger.failed(err)
	front, err := processSeconds(b.frontPid)
	b.ledger.failed(err)
	return usage{b.ledger.tally(), time.Now(), server, float64(own.Utime.Nano()+own.Stime.Nano()) / 1e9, machine, front}
}

// processSeconds reads the CPU time of all threads of a process. The process 0 reads as 0.
func processSeconds(pid int) (float64, error) {
	if pid == 0 {
		return 0, nil
	}
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	const userField = 11 // after the program's name, which may contain spaces
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	var user, system float64
	_, err = fmt.Sscan(fields[userField]+" "+fields[userField+1], &user, &system)
	return (user + system) / ticksPerSecond, err
}

// machineSeconds includes the time that a hypervisor gave to other machines.
func machineSeconds() (float64, error) {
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
