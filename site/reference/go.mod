module rustqueue.example/reference

go 1.27
