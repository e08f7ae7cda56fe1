// Commits transactions with a released client-go, under the control of ReleasedGoClientTest.
//
// Each round runs one transaction per commit protocol, and pauses it just before the request that
// decides it, so that the test can inject a fault at that point:
//
//	stdin:  begin PREFIX BACKOFF_MILLIS
//	stdout: paused
//	stdin:  resume
//	stdout: KEY committed|undetermined|failed [ERROR]   (one line per transaction)
//	stdout: done
//
// A transaction writes KEY/1 and KEY/2. The client's log goes to stderr.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"

	"github.com/pingcap/log"
	"github.com/tikv/client-go/v2/config"
	tikverr "github.com/tikv/client-go/v2/error"
	"github.com/tikv/client-go/v2/kv"
	"github.com/tikv/client-go/v2/tikvrpc"
	"github.com/tikv/client-go/v2/tikvrpc/interceptor"
	"github.com/tikv/client-go/v2/txnkv"
	"github.com/tikv/client-go/v2/txnkv/transaction"
)

type protocol struct {
	name        string
	pessimistic bool
	async       bool
	onePC       bool
	decidedBy   tikvrpc.CmdType
}

var protocols = []protocol{
	{name: "2pc", decidedBy: tikvrpc.CmdCommit},
	{name: "pessimistic-2pc", pessimistic: true, decidedBy: tikvrpc.CmdCommit},
	{name: "async", async: true, decidedBy: tikvrpc.CmdPrewrite},
	{name: "pessimistic-async", pessimistic: true, async: true, decidedBy: tikvrpc.CmdPrewrite},
	{name: "1pc", onePC: true, decidedBy: tikvrpc.CmdPrewrite},
}

func main() {
	pd := flag.String("pd", "", "address of PD")
	unary := flag.Bool("unary", false, "use unary calls instead of BatchCommands")
	flag.Parse()

	logger, properties, err := log.InitLoggerWithWriteSyncer(&log.Config{Level: "info"}, os.Stderr, os.Stderr)
	check(err)
	log.ReplaceGlobals(logger, properties)
	if *unary {
		config.UpdateGlobal(func(c *config.Config) { c.TiKVClient.MaxBatchSize = 0 })
	}
	client, err := txnkv.NewClient([]string{*pd})
	check(err)

	for {
		var prefix string
		var backoffMillis uint64
		_, err := fmt.Scanf("begin %s %d\n", &prefix, &backoffMillis)
		if err == io.EOF || err == io.ErrUnexpectedEOF {
			return
		}
		check(err)
		transaction.PrewriteMaxBackoff.Store(backoffMillis)
		atomic.StoreUint64(&transaction.CommitMaxBackoff, backoffMillis)
		round(client, prefix)
	}
}

func round(client *txnkv.Client, prefix string) {
	var paused sync.WaitGroup
	resume := make(chan struct{})
	reports := make(chan string)
	for _, p := range protocols {
		paused.Add(1)
		go func(p protocol) {
			arrive := sync.OnceFunc(paused.Done)
			key := prefix + "/" + p.name
			err := commit(client, p, key, func() {
				arrive()
				<-resume
			})
			arrive() // It may have failed before its deciding request.
			reports <- key + " " + outcome(err)
		}(p)
	}
	paused.Wait()
	fmt.Println("paused")
	_, err := fmt.Scanf("resume\n")
	check(err)
	close(resume)
	for range protocols {
		fmt.Println(<-reports)
	}
	fmt.Println("done")
}

func commit(client *txnkv.Client, p protocol, key string, pause func()) error {
	txn, err := client.Begin()
	if err != nil {
		return err
	}
	txn.SetPessimistic(p.pessimistic)
	txn.SetEnableAsyncCommit(p.async)
	txn.SetEnable1PC(p.onePC)
	txn.SetRPCInterceptor(func(next interceptor.RPCInterceptorFunc) interceptor.RPCInterceptorFunc {
		return func(target string, request *tikvrpc.Request) (*tikvrpc.Response, error) {
			if request.Type == p.decidedBy {
				pause()
			}
			return next(target, request)
		}
	})
	ctx := context.Background()
	keys := [][]byte{[]byte(key + "/1"), []byte(key + "/2")}
	if p.pessimistic {
		if err := txn.LockKeysWithWaitTime(ctx, kv.LockAlwaysWait, keys...); err != nil {
			return err
		}
	}
	for _, k := range keys {
		check(txn.Set(k, []byte("written")))
	}
	return txn.Commit(ctx)
}

func outcome(err error) string {
	switch {
	case err == nil:
		return "committed"
	case tikverr.IsErrorUndetermined(err):
		return "undetermined"
	default:
		return fmt.Sprintf("failed %q", err.Error())
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
