module rustqueue.test/segmentio

go 1.27

require github.com/segmentio/nsq-go v1.2.7

require github.com/pkg/errors v0.8.0 // indirect
