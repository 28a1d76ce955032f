package rustqueue

// intake decides how many jobs to ask for, and which of them to keep.
//
// A job that has been delivered before gets a handler call of its own, in case it's the bad one. If it kills the process,
// every job that the worker holds loses an attempt, so the worker keeps only as many such jobs as it can start at once.
// Beside a job that the Broker has marked to run alone, it keeps none.
//
// After giving jobs back, the worker asks for one job per slot until it has received as many again, and then for as
// long as retries keep coming. Otherwise it would receive and give back a whole batch for each job that it runs.
type intake struct {
	size     int
	owed     int  // how many more jobs to receive before asking for whole batches again
	ranAlone bool // Such jobs come in groups, because they have crashed together.
}

func (in *intake) count(free int) int {
	if in.ranAlone {
		return 1
	}
	if in.owed > 0 {
		return min(free, batchLimit)
	}
	return min(free*in.size, batchLimit)
}

// split returns the jobs of each handler call in order, and the jobs to give back.
func (in *intake) split(held []heldJob, free int) (groups [][]heldJob, surplus []heldJob) {
	for i, one := range held {
		if one.runAlone {
			in.ranAlone = true
			return [][]heldJob{{one}}, append(held[:i:i], held[i+1:]...)
		}
	}
	in.ranAlone = false

	var fresh []heldJob
	for i, one := range held {
		switch {
		case !one.lease.retried:
			fresh = append(fresh, one)
		case len(groups) < free:
			groups = append(groups, held[i:i+1])
		default:
			surplus = append(surplus, one)
		}
	}

	owed := in.owed - min(in.owed, len(held))
	if owed == 0 && in.owed > 0 && len(fresh) < len(held) {
		owed = 1
	}
	in.owed = max(owed, len(surplus))

	for len(fresh) > 0 {
		count := 1
		for count < min(in.size, len(fresh)) && fresh[count].job.Topic == fresh[0].job.Topic {
			count++
		}
		groups, fresh = append(groups, fresh[:count]), fresh[count:]
	}
	return groups, surplus
}
