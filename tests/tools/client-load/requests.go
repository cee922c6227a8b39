// The kinds of request that a group of clients can send. None is retried.

package main

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

// A sender makes one request. It returns the raft term, if the response has one.
type sender func(ctx context.Context, key string) (term uint64, err error)

// grpcSender sends a Put, a Put with RequireLeader, or a Get.
func grpcSender(client *clientv3.Client, request string) sender {
	return func(ctx context.Context, key string) (uint64, error) {
		switch request {
		case "Get":
			// client.Get would retry. Like every call of clientv3, this one waits for a connection.
			kv := pb.NewKVClient(client.ActiveConnection())
			_, err := kv.Range(ctx, &pb.RangeRequest{Key: []byte(key)}, grpc.WaitForReady(true))
			return 0, err
		case "RequireLeader":
			ctx = clientv3.WithRequireLeader(ctx)
		}
		answer, err := client.Put(ctx, key, "value")
		if err != nil {
			return 0, err
		}
		return answer.Header.RaftTerm, nil
	}
}

// connectSender opens a TCP connection, and closes it.
func connectSender(url string) sender {
	return func(ctx context.Context, _ string) (uint64, error) {
		connection, err := new(net.Dialer).DialContext(ctx, "tcp", strings.TrimPrefix(url, "https://"))
		if err != nil {
			return 0, err
		}
		return 0, connection.Close()
	}
}

// gatewaySender writes through the JSON gateway, on a connection that it keeps open.
func gatewaySender(url string, certs certificates) (sender, error) {
	config, err := certs.config()
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: config}}
	return func(ctx context.Context, key string) (uint64, error) {
		body := fmt.Sprintf(`{"key":%q}`, base64.StdEncoding.EncodeToString([]byte(key)))
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, url+"/v3/kv/put", strings.NewReader(body))
		if err != nil {
			return 0, err
		}
		response, err := client.Do(request)
		if err != nil {
			return 0, err
		}
		defer response.Body.Close()
		if _, err = io.Copy(io.Discard, response.Body); response.StatusCode != http.StatusOK {
			err = errors.New(response.Status)
		}
		return 0, err
	}, err
}
