// The workloads of actor_workloads.cpp for Proto.Actor. run.mjs starts them, with the same arguments: WORKLOAD [PORT].
// Only Protocol Buffers travel between its nodes, so the messages are their wrappers of plain values.
package main

import (
	"fmt"
	"log"
	"log/slog"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

const window = 1000

func cpuTime() time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		log.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// worker returns a number, drops a text, and answers a truth value with the CPU time of its process.
func worker(self actor.Context) {
	switch message := self.Message().(type) {
	case *wrapperspb.Int32Value:
		self.Respond(message)
	case *wrapperspb.BoolValue:
		self.Respond(wrapperspb.Int64(int64(cpuTime())))
	}
}

// trial is one run of a workload. It is over when `end` is closed.
type trial struct {
	root    *actor.RootContext
	partner *actor.PID
	count   int32
	end     chan struct{}
}

// stepper spawns an actor that takes a step for each number of finished operations that it gets.
func (run trial) stepper(step func(self actor.Context, done int32)) *actor.PID {
	return run.root.Spawn(actor.PropsFromFunc(func(self actor.Context) {
		done, isNumber := self.Message().(*wrapperspb.Int32Value)
		if isNumber && done.Value == run.count {
			close(run.end)
		} else if isNumber {
			step(self, done.Value)
		}
	}))
}

func roundTrips(run trial) *actor.PID {
	return run.stepper(func(self actor.Context, done int32) { self.Request(run.partner, wrapperspb.Int32(done+1)) })
}

func stream(run trial) *actor.PID {
	return run.stepper(func(self actor.Context, done int32) {
		for range window {
			self.Request(run.partner, wrapperspb.String(strings.Repeat(".", 64)))
		}
		self.Request(run.partner, wrapperspb.Int32(done+window))
	})
}

func ring(run trial) *actor.PID {
	members := make([]*actor.PID, 100)
	for i := range members {
		members[i] = run.stepper(func(self actor.Context, done int32) {
			self.Send(members[(i+1)%len(members)], wrapperspb.Int32(done+1))
		})
	}
	return members[0]
}

func spawns(run trial) *actor.PID {
	child := actor.PropsFromFunc(func(self actor.Context) {
		if _, hasStarted := self.Message().(*actor.Started); hasStarted {
			self.Send(self.Parent(), wrapperspb.Int32(0))
			self.Stop(self.Self())
		}
	})
	ended := int32(-1)
	return run.stepper(func(self actor.Context, _ int32) {
		ended++
		if ended == run.count {
			self.Send(self.Self(), wrapperspb.Int32(ended))
			return
		}
		for i := 0; ended%window == 0 && i < window; i++ {
			self.Spawn(child)
		}
	})
}

var workloads = map[string]struct {
	firstActor func(trial) *actor.PID
	count      int32
}{
	"round-trip":        {roundTrips, 500_000},
	"stream":            {stream, 1_000_000},
	"ring":              {ring, 1_000_000},
	"spawn":             {spawns, 200_000},
	"remote-round-trip": {roundTrips, 10_000},
	"remote-stream":     {stream, 200_000},
}

func measure(root *actor.RootContext, name string, partner *actor.PID, isFar bool) {
	workload, exists := workloads[name]
	if !exists {
		log.Fatal("there is no workload ", name)
	}
	readCPUTime := func() time.Duration {
		if !isFar {
			return cpuTime()
		}
		answer, err := root.RequestFuture(partner, wrapperspb.Bool(true), 10*time.Second).Result()
		if err != nil {
			log.Fatal(err)
		}
		return cpuTime() + time.Duration(answer.(*wrapperspb.Int64Value).Value)
	}
	run := trial{root, partner, workload.count, make(chan struct{})}
	cpuBefore := readCPUTime()
	began := time.Now()
	root.Send(workload.firstActor(run), wrapperspb.Int32(0))
	<-run.end
	each := func(total time.Duration) float64 { return total.Seconds() * 1e6 / float64(run.count) }
	fmt.Printf("{\"clock_us\":%f,\"cpu_us\":%f}\n", each(time.Since(began)), each(readCPUTime()-cpuBefore))
}

func main() {
	name := os.Args[1]
	silence := func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }
	system := actor.NewActorSystem(actor.WithLoggerFactory(silence))
	partner, err := system.Root.SpawnNamed(actor.PropsFromFunc(worker), "worker")
	if err != nil {
		log.Fatal(err)
	}
	if len(os.Args) == 2 {
		measure(system.Root, name, partner, false)
		return
	}
	port, err := strconv.Atoi(os.Args[2])
	if err != nil {
		log.Fatal(err)
	}
	if name == "far" {
		remote.NewRemote(system, remote.Configure("127.0.0.1", port)).Start()
		fmt.Println("listening")
		select {}
	}
	remote.NewRemote(system, remote.Configure("127.0.0.1", 0)).Start()
	measure(system.Root, name, actor.NewPID("127.0.0.1:"+os.Args[2], "worker"), true)
}
