module guides

go 1.27

require rustqueue.example/client v0.0.0

replace rustqueue.example/client => ../../clients/go
