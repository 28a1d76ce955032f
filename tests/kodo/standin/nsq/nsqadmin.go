// The admin calls. scripts/kodo-replay compiles this file alone, as it does Kodo's, so it uses only the globals that the replay supplies.

package nsq

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"example.invalid/kodo"
	"example.invalid/kodo/config"
)

type Node struct {
	Hostname         string `json:"hostname"`
	BroadcastAddress string `json:"broadcast_address"`
	TCPPort          int    `json:"tcp_port"`
	HTTPPort         int    `json:"http_port"`
}

func (n Node) url() string {
	return "http://" + net.JoinHostPort(n.BroadcastAddress, strconv.Itoa(n.HTTPPort))
}

type Nodes struct{ Producers []Node }

type ChannelStats struct {
	TopicName     string `json:"-"`
	ChannelName   string `json:"channel_name"`
	Depth         int64  `json:"depth"`
	MemoryDepth   int64  `json:"memory_depth"`
	BackendDepth  int64  `json:"backend_depth"`
	MessageCount  int64  `json:"message_count"`
	InFlightCount int64  `json:"in_flight_count"`
	DeferredCount int64  `json:"deferred_count"`
	RequeueCount  int64  `json:"requeue_count"`
	TimeoutCount  int64  `json:"timeout_count"`
	ClientCount   int64  `json:"client_count"`
	NodesAsked    int    `json:"-"`
}

func (sum *ChannelStats) add(one ChannelStats) {
	sum.Depth += one.Depth
	sum.MemoryDepth += one.MemoryDepth
	sum.BackendDepth += one.BackendDepth
	sum.MessageCount += one.MessageCount
	sum.InFlightCount += one.InFlightCount
	sum.DeferredCount += one.DeferredCount
	sum.RequeueCount += one.RequeueCount
	sum.TimeoutCount += one.TimeoutCount
	sum.ClientCount += one.ClientCount
}

type NsqAdmin struct {
	lookupd string
	client  http.Client
}

// NewNsqAdmin takes the URL of discovery; an empty one means the configured one.
func NewNsqAdmin(lookupd string, timeout time.Duration) *NsqAdmin {
	if lookupd == "" {
		lookupd = config.C.NSQ.Lookupd
	}
	return &NsqAdmin{lookupd, http.Client{Timeout: timeout}}
}

// An error has the body of the response.
func (a *NsqAdmin) ask(method, target string, into any) error {
	request, err := http.NewRequest(method, target, nil)
	if err != nil {
		return err
	}
	response, err := a.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %d %s", target, response.StatusCode, body)
	}
	if err != nil || into == nil {
		return err
	}
	return json.Unmarshal(body, into)
}

func (a *NsqAdmin) nodes(path string) (*Nodes, error) {
	var out Nodes
	return &out, a.ask("GET", a.lookupd+path, &out)
}

func (a *NsqAdmin) GetTopicNodes(topic string) (*Nodes, error) {
	return a.nodes("/lookup?topic=" + url.QueryEscape(topic))
}

// The sums by Channel. One node that does not answer fails them all.
func (a *NsqAdmin) sums(query url.Values) (map[string]*ChannelStats, error) {
	nodes, err := a.nodes("/nodes")
	if err != nil {
		return nil, err
	}
	sums := map[string]*ChannelStats{}
	for _, node := range nodes.Producers {
		var stats struct {
			Topics []struct {
				Name     string `json:"topic_name"`
				Channels []ChannelStats
			}
		}
		if err := a.ask("GET", node.url()+"/stats?format=json&include_clients=false&"+query.Encode(), &stats); err != nil {
			return nil, err
		}
		for _, topic := range stats.Topics {
			if topic.Name != query.Get("topic") {
				continue
			}
			for _, channel := range topic.Channels {
				if sums[channel.ChannelName] == nil {
					sums[channel.ChannelName] = &ChannelStats{TopicName: topic.Name, ChannelName: channel.ChannelName, NodesAsked: len(nodes.Producers)}
				}
				sums[channel.ChannelName].add(channel)
			}
		}
	}
	return sums, nil
}

func (a *NsqAdmin) GetTopicStats(topic string) (map[string]*ChannelStats, error) {
	return a.sums(url.Values{"topic": {topic}})
}

func (a *NsqAdmin) GetChannelStats(topic, channel string) (*ChannelStats, error) {
	sums, err := a.sums(url.Values{"topic": {topic}, "channel": {channel}})
	if err == nil && sums[channel] == nil {
		err = fmt.Errorf("no node has the Channel %s/%s", topic, channel)
	}
	return sums[channel], err
}

// DeleteChannels contacts the nodes only after discovery has deleted a Channel or has said that it does not exist.
func (a *NsqAdmin) DeleteChannels(topic string, channels []string) ([]string, error) {
	if locked, err := kodo.Redis.SetNX("cleanup:"+topic, 1, time.Minute).Result(); err != nil || !locked {
		return nil, err
	}
	defer kodo.Redis.Del("cleanup:" + topic)
	var deleted []string
	for _, channel := range channels {
		path := "/channel/delete?" + url.Values{"topic": {topic}, "channel": {channel}}.Encode()
		if err := a.ask("POST", a.lookupd+path, nil); err != nil && !strings.Contains(err.Error(), "CHANNEL_NOT_FOUND") {
			return deleted, err
		}
		nodes, err := a.GetTopicNodes(topic)
		if err != nil {
			return deleted, err
		}
		for _, node := range nodes.Producers {
			if err := a.ask("POST", node.url()+path, nil); err != nil {
				return deleted, err
			}
		}
		l.Infof("deleted %s/%s", topic, channel)
		deleted = append(deleted, channel)
	}
	return deleted, nil
}
