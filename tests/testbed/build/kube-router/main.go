// Command kube-router enforces the NetworkPolicies of one node. The test cluster
// needs only this part of kube-router, because it already has routes and Services.
package main

import (
	"os"

	"github.com/cloudnativelabs/kube-router/v2/pkg/cmd"
	"github.com/cloudnativelabs/kube-router/v2/pkg/controllers/netpol"
	"github.com/cloudnativelabs/kube-router/v2/pkg/options"
	"github.com/spf13/pflag"
	"k8s.io/klog/v2"
)

func run() error {
	config := options.NewKubeRouterConfig()
	config.AddFlags(pflag.CommandLine)
	pflag.Parse()
	if config.CleanupConfig {
		(&netpol.NetworkPolicyController{}).Cleanup()
		return nil
	}
	config.RunFirewall = true
	config.RunLoadBalancer, config.RunRouter, config.RunServiceProxy = false, false, false
	router, err := cmd.NewKubeRouterDefault(config)
	if err != nil {
		return err
	}
	return router.Run()
}

func main() {
	if err := run(); err != nil {
		klog.ErrorS(err, "kube-router ends")
		os.Exit(1)
	}
}
