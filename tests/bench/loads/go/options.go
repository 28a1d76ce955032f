//go:build !released

package main

import (
	"fmt"

	rustqueue "rustqueue.example/client"
)

func options(number int) []rustqueue.PublishOption {
	if load.Unique {
		return []rustqueue.PublishOption{rustqueue.UniqueID(fmt.Sprint("job-", number))}
	}
	if !load.Keys {
		return nil
	}
	return []rustqueue.PublishOption{rustqueue.Key(fmt.Sprint("customer-", number%1000))}
}
