module rustqueue.example/client

go 1.27
