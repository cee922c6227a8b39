// Command client-load drives etcd with etcd's own Go client, for the scenarios of `make bench-clients`,
// `make bench-backup`, `make bench-sick` and `make soak`.
//
// usage: client-load throughput|steady|archive|sick|flood|fill
//
// The first line of the standard input is the command's plan as JSON, such as a throughputPlan.
package main

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

func main() {
	if err := run(os.Args[1:], bufio.NewReader(os.Stdin)); err != nil {
		fmt.Fprintln(os.Stderr, "client-load:", err)
		os.Exit(1)
	}
}

func run(args []string, input *bufio.Reader) error {
	switch strings.Join(args, " ") {
	case "throughput":
		var plan throughputPlan
		if err := readPlan(input, &plan); err != nil {
			return err
		}
		return plan.run(os.Stdout)
	case "steady":
		var plan steadyPlan
		if err := readPlan(input, &plan); err != nil {
			return err
		}
		return plan.run(input, os.Stdout)
	case "sick":
		var plan sickPlan
		if err := readPlan(input, &plan); err != nil {
			return err
		}
		return plan.run(input, os.Stdout)
	case "flood":
		var plan floodPlan
		if err := readPlan(input, &plan); err != nil {
			return err
		}
		return plan.run(os.Stdout)
	case "fill":
		var plan fillPlan
		if err := readPlan(input, &plan); err != nil {
			return err
		}
		return plan.run()
	case "archive":
		var plan archivePlan
		if err := readPlan(input, &plan); err != nil {
			return err
		}
		return plan.run(os.Stdout)
	}
	return errors.New("usage: client-load throughput|steady|archive|sick|flood|fill, with the plan on the standard input")
}

func readPlan(input *bufio.Reader, plan any) error {
	line, err := input.ReadString('\n')
	if err != nil {
		return fmt.Errorf("reading the plan: %w", err)
	}
	decoder := json.NewDecoder(strings.NewReader(line))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(plan); err != nil {
		return fmt.Errorf("reading the plan: %w", err)
	}
	return nil
}

// certificates are the entries of a client's Secret, as PEM.
type certificates struct {
	CA   string `json:"ca.crt"`
	Cert string `json:"tls.crt"`
	Key  string `json:"tls.key"`
}

func (c certificates) config() (*tls.Config, error) {
	if c == (certificates{}) {
		return nil, nil
	}
	pair, err := tls.X509KeyPair([]byte(c.Cert), []byte(c.Key))
	if err != nil {
		return nil, fmt.Errorf("tls.crt and tls.key: %w", err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(c.CA)) {
		return nil, errors.New("ca.crt has no certificate")
	}
	return &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: roots}, nil
}

// keepalive is gRPC's keepalive, in seconds. The zero value turns it off, as clientv3 does by default.
type keepalive struct {
	Time    float64
	Timeout float64
}

// connect leaves all other settings at clientv3's defaults.
func connect(endpoints []string, certs certificates, alive keepalive) (*clientv3.Client, error) {
	config, err := certs.config()
	if err != nil {
		return nil, err
	}
	return clientv3.New(clientv3.Config{
		Endpoints:            endpoints,
		TLS:                  config,
		DialKeepAliveTime:    seconds(alive.Time),
		DialKeepAliveTimeout: seconds(alive.Timeout),
		Logger:               zap.NewNop(),
	})
}

func seconds(count float64) time.Duration {
	return time.Duration(count * float64(time.Second))
}
