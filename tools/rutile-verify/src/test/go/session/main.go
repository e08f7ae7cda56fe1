// Runs the commands of ClientSession.java with a released client-go. The argument is PD's address.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/tikv/client-go/v2/config"
	tikverr "github.com/tikv/client-go/v2/error"
	"github.com/tikv/client-go/v2/rawkv"
	"github.com/tikv/client-go/v2/txnkv"
)

var ctx = context.Background()

func main() {
	raw, err := rawkv.NewClient(ctx, os.Args[1:], config.Security{})
	check(err)
	txns, err := txnkv.NewClient(os.Args[1:])
	check(err)
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fmt.Println("> " + run(raw, txns, strings.Fields(lines.Text())))
	}
}

func run(raw *rawkv.Client, txns *txnkv.Client, words []string) string {
	switch words[0] {
	case "put":
		return outcome(raw.Put(ctx, []byte(words[1]), []byte(words[2])), "unknown")
	case "get":
		value, err := raw.Get(ctx, []byte(words[1]))
		return outcome(err, "failed") + " " + string(value)
	default:
		return appendTo(txns, words[2:], words[1])
	}
}

func appendTo(txns *txnkv.Client, keys []string, element string) string {
	txn, err := txns.Begin()
	if err != nil {
		return outcome(err, "failed")
	}
	reads := ""
	for _, key := range keys {
		list, err := txn.Get(ctx, []byte(key))
		if err != nil && !tikverr.IsErrNotFound(err) {
			return outcome(err, "failed")
		}
		reads += " " + string(list)
		check(txn.Set([]byte(key), []byte(string(list)+element+",")))
	}
	if err = txn.Commit(ctx); tikverr.IsErrorUndetermined(err) {
		return "unknown" + reads
	}
	return outcome(err, "failed") + reads
}

func outcome(err error, onError string) string {
	if err == nil {
		return "ok"
	}
	fmt.Fprintln(os.Stderr, err)
	return onError
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
