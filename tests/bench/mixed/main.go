// Production-like traffic with go-nsq at a fixed rate, for any server that speaks NSQ V2. plan.go has the traffic, ledger.go what is verified.
//
//	mixed --tcp ADDR --http ADDR --pid SERVER --rate 2000 --for 10s --delay 2s
//
// Prints one JSON object. The exit status is 1 when a publish fails, or a delivery is wrong or still missing after --drain.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"syscall"
	"time"
	"unsafe"

	"github.com/nsqio/go-nsq"
)

const (
	producers = 16
	handlers  = 32 // of each consumer: enough that a message does not wait for one
	inFlight  = 200
)

var logger = log.New(os.Stderr, "", 0)

func need(err error) {
	if err != nil {
		logger.Fatalln("Error:", err)
	}
}

// cpuOf reads the CPU clock of a process, as clock_getcpuclockid(3) names it.
func cpuOf(pid int) time.Duration {
	var t syscall.Timespec
	if _, _, errno := syscall.Syscall(syscall.SYS_CLOCK_GETTIME, uintptr(^pid<<3|2), uintptr(unsafe.Pointer(&t)), 0); errno != 0 {
		need(fmt.Errorf("CPU time of process %d: %w", pid, errno))
	}
	return time.Duration(t.Nano())
}

func post(url string) {
	answer, err := (&http.Client{Timeout: 30 * time.Second}).Post(url, "", nil)
	need(err)
	answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		need(fmt.Errorf("%s: %s", url, answer.Status))
	}
}

// Apart from MaxInFlight and --unbuffered, consumers keep the defaults of go-nsq.
func consumerConfig(unbuffered bool) *nsq.Config {
	config := nsq.NewConfig()
	config.MaxInFlight = inFlight
	if unbuffered {
		config.OutputBufferSize = -1
	}
	return config
}

func consume(address string, config *nsq.Config, topic, channel int, l *ledger) {
	consumer, err := nsq.NewConsumer(topicName(topic), channelName(channel), config)
	need(err)
	consumer.SetLogger(logger, nsq.LogLevelError)
	consumer.AddConcurrentHandlers(nsq.HandlerFunc(func(m *nsq.Message) error {
		now := time.Now()
		serial, err := serialOf(l.messages, topic, m.Body)
		need(err)
		requeue, err := l.delivered(serial, channel, now)
		need(err)
		time.Sleep(l.messages[serial].work[channel])
		if requeue {
			m.RequeueWithoutBackoff(l.delay)
		}
		return nil
	}), handlers)
	need(consumer.ConnectToNSQD(address))
}

// stall subscribes and never reads, like a consumer whose process is stopped; go-nsq itself always reads. nsqd releases the messages of a
// closed connection only when they time out, so that timeout has to fall within the run.
func stall(address string, topic, channel int, timeout time.Duration) net.Conn {
	identify, err := nsq.Identify(map[string]interface{}{"msg_timeout": timeout.Milliseconds()})
	need(err)
	connection, err := net.Dial("tcp", address)
	need(err)
	_, err = connection.Write(nsq.MagicV2)
	need(err)
	for _, command := range []*nsq.Command{identify, nsq.Subscribe(topicName(topic), channelName(channel)), nsq.Ready(2500)} {
		_, err = command.WriteTo(connection)
		need(err)
	}
	return connection
}

func connectProducers(address string) []*nsq.Producer {
	all := make([]*nsq.Producer, producers)
	for i := range all {
		producer, err := nsq.NewProducer(address, nsq.NewConfig())
		need(err)
		producer.SetLogger(logger, nsq.LogLevelError)
		need(producer.Ping())
		all[i] = producer
	}
	return all
}

// publish keeps to the schedule without waiting for answers, so a slow server shows as latency and not as a lower rate.
func publish(all []*nsq.Producer, l *ledger) {
	answers := make(chan *nsq.ProducerTransaction, len(l.messages))
	go func() {
		for answer := range answers {
			need(answer.Error)
			l.acknowledged(answer.Args[0].(int), time.Now())
		}
	}()
	start := l.begin()
	for serial, m := range l.messages {
		time.Sleep(time.Until(start.Add(m.at)))
		producer, topic, body := all[serial%len(all)], topicName(m.topic), bodyOf(l.messages, serial)
		if m.deferred {
			l.deferring(serial)
			need(producer.DeferredPublishAsync(topic, l.delay, body, answers, serial))
		} else {
			need(producer.PublishAsync(topic, body, answers, serial))
		}
	}
}

func main() {
	address := flag.String("tcp", "", "NSQ address")
	web := flag.String("http", "", "HTTP address")
	pid := flag.Int("pid", 0, "process of the server, for its CPU time")
	rate := flag.Int("rate", 2000, "messages published a second")
	length := flag.Duration("for", 10*time.Second, "how long to publish")
	delay := flag.Duration("delay", 2*time.Second, "of DPUB and REQ")
	drain := flag.Duration("drain", 30*time.Second, "how long to wait for the rest")
	unbuffered := flag.Bool("unbuffered", false, "consumers ask the server to send each message at once")
	flag.Parse()

	config := consumerConfig(*unbuffered)
	l := newLedger(plan(*rate, *length), *length/10, *delay)
	var recoverStalled func()
	for t := 0; t < topics; t++ {
		post(fmt.Sprintf("http://%s/topic/create?topic=%s", *web, topicName(t)))
		for c := 0; c < channels; c++ {
			post(fmt.Sprintf("http://%s/channel/create?topic=%s&channel=%s", *web, topicName(t), channelName(c)))
			if !isStalled(t, c) {
				consume(*address, config, t, c, l)
				continue
			}
			topic, channel, stalled := t, c, stall(*address, t, c, time.Second+*length/2)
			recoverStalled = func() {
				stalled.Close()
				consume(*address, config, topic, channel, l)
			}
		}
	}
	all := connectProducers(*address)

	server, own := cpuOf(*pid), cpuOf(os.Getpid())
	publish(all, l)
	time.Sleep(500 * time.Millisecond) // the backlog of the stalled Channel must not compete with the last messages of the others
	recoverStalled()
	select {
	case <-l.complete:
	case <-time.After(*drain + 2**delay):
	}
	report := l.report()
	report["server_cpu_us"] = (cpuOf(*pid) - server).Microseconds()
	report["load_cpu_us"] = (cpuOf(os.Getpid()) - own).Microseconds()
	need(json.NewEncoder(os.Stdout).Encode(report))
	if report["missing"] > 0 {
		need(fmt.Errorf("%d acknowledgements and deliveries are missing", report["missing"]))
	}
}
