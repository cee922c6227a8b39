// A kubelet without containers: the API server sends exec, port-forward and logs of a node's pods here, and they end at
// processes of this machine. It lets a test run `kubectl exec` on loopback, without root.
//
//	kubelet -dir DIR -port PORT -path FOLDERS
//
// DIR/NAMESPACE/POD/ is a pod: `address` has its IP address, `env` the variables of its commands, one a line, and
// CONTAINER.log a container's log. Commands are looked for in FOLDERS. A pod without `address` is one that hangs. The
// protocols are those of the kubelet, by its own library.
package main

import (
	"context"
	"errors"
	"flag"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"
	remotecommandconsts "k8s.io/apimachinery/pkg/util/remotecommand"
	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/kubelet/pkg/cri/streaming/portforward"
	serve "k8s.io/kubelet/pkg/cri/streaming/remotecommand"
)

const idle = time.Hour

type pods struct {
	dir  string
	path string
}

// exited is an exit code in the form that the kubelet's library knows.
type exited struct{ *exec.ExitError }

func (e exited) Exited() bool    { return true }
func (e exited) ExitStatus() int { return e.ExitCode() }
func (e exited) String() string  { return e.Error() }

func (p pods) read(pod, name string) (string, error) {
	text, err := os.ReadFile(filepath.Join(p.dir, pod, name))
	return strings.TrimSpace(string(text)), err
}

// ExecInContainer runs a command with the pod's variables. A pod without an address answers nothing.
func (p pods) ExecInContainer(ctx context.Context, pod string, _ types.UID, _ string, command []string, in io.Reader, out, errOut io.WriteCloser, _ bool, _ <-chan remotecommand.TerminalSize, _ time.Duration) error {
	if _, err := p.read(pod, "address"); err != nil {
		<-ctx.Done()
		return ctx.Err()
	}
	env, err := p.read(pod, "env")
	if err != nil {
		return err
	}
	program := ""
	for _, folder := range filepath.SplitList(p.path) {
		if file := filepath.Join(folder, filepath.Base(command[0])); program == "" {
			if _, err := os.Stat(file); err == nil {
				program = file
			}
		}
	}
	if program == "" {
		return errors.New("no such file: " + command[0])
	}
	process := exec.CommandContext(ctx, program, command[1:]...)
	process.Env = strings.Split(env, "\n")
	process.Stdin, process.Stdout, process.Stderr = in, out, errOut
	// Input that stays open does not keep a command that has ended.
	process.WaitDelay = 100 * time.Millisecond
	err = process.Run()
	var failed *exec.ExitError
	switch {
	case errors.As(err, &failed):
		return exited{failed}
	case errors.Is(err, exec.ErrWaitDelay):
		return nil
	}
	return err
}

// PortForward connects to a port of the pod's address.
func (p pods) PortForward(ctx context.Context, pod string, _ types.UID, port int32, stream io.ReadWriteCloser) error {
	address, err := p.read(pod, "address")
	if err != nil {
		<-ctx.Done()
		return ctx.Err()
	}
	to, err := net.DialTCP("tcp", nil, &net.TCPAddr{IP: net.ParseIP(address), Port: int(port)})
	if err != nil {
		return err
	}
	defer to.Close()
	go func() {
		_, _ = io.Copy(to, stream)
		_ = to.CloseWrite()
	}()
	_, err = io.Copy(stream, to)
	return err
}

func (p pods) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	// /exec/NAMESPACE/POD/CONTAINER
	part := strings.Split(req.URL.Path, "/")
	if len(part) < 4 {
		http.NotFound(w, req)
		return
	}
	pod := part[2] + "/" + part[3]
	switch part[1] {
	case "exec":
		options, err := serve.NewOptions(req)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		command := req.URL.Query()["command"]
		serve.ServeExec(w, req, p, pod, "", part[4], command, options, idle, idle, remotecommandconsts.SupportedStreamingProtocols)
	case "portForward":
		options, err := portforward.NewV4Options(req)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		portforward.ServePortForward(w, req, p, pod, "", options, idle, idle, portforward.SupportedProtocols)
	case "containerLogs":
		http.ServeFile(w, req, filepath.Join(p.dir, pod, part[4]+".log"))
	default:
		http.NotFound(w, req)
	}
}

func main() {
	var p pods
	flag.StringVar(&p.dir, "dir", "", "the folder with the pods")
	flag.StringVar(&p.path, "path", "", "folders with the commands")
	port := flag.String("port", "10250", "the port, on 127.0.0.1")
	flag.Parse()
	listener, err := net.Listen("tcp", "127.0.0.1:"+*port)
	if err != nil {
		log.Fatal(err)
	}
	// It has a certificate for tests, which the API server does not check.
	server := httptest.NewUnstartedServer(p)
	server.Listener = listener
	server.StartTLS()
	select {}
}
