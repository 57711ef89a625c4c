package controllers

import "time"

// backOff is the delay after the first failure of a request, and the limit up to which it doubles.
type backOff struct{ first, limit time.Duration }

// defaultBackOff is that of client-go's workqueue.DefaultTypedControllerRateLimiter.
var defaultBackOff = backOff{5 * time.Millisecond, 1000 * time.Second}

// backOffs has the actors whose originals in Kubernetes use another one.
var backOffs = map[string]backOff{
	jobController.actor:       {time.Second, time.Minute},
	namespaceController.actor: {5 * time.Millisecond, time.Minute},
	sliceController.actor:     {time.Second, 1000 * time.Second},
	loadBalancer.actor:        {5 * time.Second, 5 * time.Minute},
	scheduler.actor:           {time.Second, 10 * time.Second},
	kubelet.actor:             {10 * time.Second, 10 * time.Second}, // the period of its status manager
}

// RetryDelay returns how long the request's actor waits after that many failures in a row, from 1.
func (a *Act) RetryDelay(failures int) time.Duration {
	own, isListed := backOffs[a.Actor]
	if !isListed {
		own = defaultBackOff
	}
	const doublingsMax = 20 // reaches every limit, and cannot overflow
	return min(own.first<<min(failures-1, doublingsMax), own.limit)
}
