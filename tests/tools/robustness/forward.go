// The checker's clients cannot use TLS, so each endpoint gets a loopback port that adds it.

package main

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"strings"
	"time"
)

func forwardAll(urls []string, secret map[string]string) (addresses []string, err error) {
	pair, err := tls.X509KeyPair([]byte(secret["tls.crt"]), []byte(secret["tls.key"]))
	if err != nil {
		return nil, err
	}
	config := &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: x509.NewCertPool(), NextProtos: []string{"h2"}}
	config.RootCAs.AppendCertsFromPEM([]byte(secret["ca.crt"]))
	for _, url := range urls {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		addresses = append(addresses, listener.Addr().String())
		go func() {
			for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
				go forward(client, strings.TrimPrefix(url, "https://"), config)
			}
		}()
	}
	return addresses, nil
}

// forward passes every failure on as a closed connection.
func forward(client net.Conn, address string, config *tls.Config) {
	defer client.Close()
	server, err := tls.DialWithDialer(&net.Dialer{Timeout: 2 * time.Second}, "tcp", address, config)
	if err != nil {
		return
	}
	go func() {
		defer server.Close()
		_, _ = io.Copy(server, client)
	}()
	_, _ = io.Copy(client, server)
}
