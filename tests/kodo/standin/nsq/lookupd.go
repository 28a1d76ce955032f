package nsq

import (
	"net"
	"strconv"
	"time"
)

// Refresh asks discovery for the nodes to publish to. After an error the pool keeps those that it has.
func (p *Pool) Refresh() error {
	nodes, err := NewNsqAdmin("", 5*time.Second).nodes("/nodes")
	if err != nil {
		return err
	}
	var addresses []string
	for _, node := range nodes.Producers {
		addresses = append(addresses, net.JoinHostPort(node.BroadcastAddress, strconv.Itoa(node.TCPPort)))
	}
	return p.SetNodes(addresses)
}
