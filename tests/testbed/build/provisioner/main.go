// Command provisioner makes PersistentVolumes of type `local` on demand: one
// directory or loop device per volume, under BASE/NODE/volumes. It also stands
// in for a storage driver's resizer. The test cluster's nodes share one file
// system, so a single process outside the nodes serves all of them.
//
// Local volumes rather than hostPath ones, because the kubelet applies a pod's
// fsGroup to the former only.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/klog/v2"
	"sigs.k8s.io/sig-storage-lib-external-provisioner/v13/controller"
)

type directories struct{ base string }

func (d directories) path(node, volume string) string {
	return filepath.Join(d.base, node, "volumes", volume)
}

// Provision makes the directory on the node the scheduler chose for the pod,
// and ties the volume to that node, unless its class says that it is movable.
func (d directories) Provision(_ context.Context, o controller.ProvisionOptions) (*core.PersistentVolume, controller.ProvisioningState, error) {
	if o.SelectedNodeName == "" {
		return nil, controller.ProvisioningFinished, errors.New("no node chosen yet: the storage class must bind with WaitForFirstConsumer")
	}
	path := d.path(o.SelectedNodeName, o.PVName)
	source := &core.LocalVolumeSource{Path: path}
	var err error
	if fsType := o.StorageClass.Parameters["fsType"]; fsType != "" {
		source.FSType = &fsType
		err = attach(path, o.PVC.Spec.Resources.Requests.Storage().Value())
	} else {
		err = os.MkdirAll(path, 0o755)
	}
	if err != nil {
		return nil, controller.ProvisioningNoChange, err
	}
	onThatNode := core.NodeSelectorRequirement{
		// In the test cluster, a node's hostname label is its name.
		Key: core.LabelHostname, Operator: core.NodeSelectorOpIn, Values: []string{o.SelectedNodeName},
	}
	if o.StorageClass.Parameters["movable"] == "true" {
		onThatNode = core.NodeSelectorRequirement{Key: core.LabelHostname, Operator: core.NodeSelectorOpExists}
	}
	mode := core.PersistentVolumeFilesystem
	return &core.PersistentVolume{
		Name: o.PVName,
		Spec: core.PersistentVolumeSpec{
			PersistentVolumeReclaimPolicy: *o.StorageClass.ReclaimPolicy,
			AccessModes:                   o.PVC.Spec.AccessModes,
			VolumeMode:                    &mode,
			Capacity:                      core.ResourceList{core.ResourceStorage: o.PVC.Spec.Resources.Requests[core.ResourceStorage]},
			PersistentVolumeSource:        core.PersistentVolumeSource{Local: source},
			NodeAffinity: &core.VolumeNodeAffinity{Required: &core.NodeSelector{
				NodeSelectorTerms: []core.NodeSelectorTerm{{MatchExpressions: []core.NodeSelectorRequirement{onThatNode}}},
			}},
		},
	}, controller.ProvisioningFinished, nil
}

// Delete removes a released volume's directory, if it is one that Provision made.
func (d directories) Delete(_ context.Context, v *core.PersistentVolume) error {
	if v.Spec.Local == nil {
		return fmt.Errorf("volume %s is not a local one", v.Name)
	}
	made, err := filepath.Match(d.path("*", v.Name), v.Spec.Local.Path)
	if err != nil || !made {
		return fmt.Errorf("volume %s lies at %s, which is not under %s", v.Name, v.Spec.Local.Path, d.base)
	}
	if isDevice(v) {
		if err := detach(v.Spec.Local.Path); err != nil {
			return err
		}
	}
	return os.RemoveAll(v.Spec.Local.Path)
}

func isDevice(v *core.PersistentVolume) bool {
	return v.Spec.Local != nil && v.Spec.Local.FSType != nil
}

// grow gives a volume the size that its claim asks for. A directory needs
// nothing more. For a device, the kubelet resizes the file system and then
// updates the PVC, as it does for a CSI driver.
func grow(ctx context.Context, client kubernetes.Interface, claim *core.PersistentVolumeClaim) error {
	asked, has := claim.Spec.Resources.Requests[core.ResourceStorage], claim.Status.Capacity[core.ResourceStorage]
	if claim.Status.Phase != core.ClaimBound || asked.Cmp(has) <= 0 {
		return nil
	}
	volumes := client.CoreV1().PersistentVolumes()
	volume, err := volumes.Get(ctx, claim.Spec.VolumeName, meta.GetOptions{})
	if err != nil {
		return err
	}
	capacity := fmt.Sprintf(`{"capacity":{"storage":%q}}`, asked.String())
	status := capacity
	if isDevice(volume) {
		if asked.Cmp(*volume.Spec.Capacity.Storage()) <= 0 {
			return nil
		}
		if err := attach(volume.Spec.Local.Path, asked.Value()); err != nil {
			return err
		}
		status = fmt.Sprintf(`{"conditions":[{"type":%q,"status":"True","lastTransitionTime":%q}]}`,
			core.PersistentVolumeClaimFileSystemResizePending, time.Now().Format(time.RFC3339))
	}
	if _, err := volumes.Patch(ctx, volume.Name, types.MergePatchType, []byte(`{"spec":`+capacity+`}`), meta.PatchOptions{}); err != nil {
		return err
	}
	_, err = client.CoreV1().PersistentVolumeClaims(claim.Namespace).Patch(ctx, claim.Name, types.MergePatchType, []byte(`{"status":`+status+`}`), meta.PatchOptions{}, "status")
	return err
}

// watchSizes grows the volumes of this provisioner whose claims ask for more.
func watchSizes(ctx context.Context, client kubernetes.Interface, name string) error {
	resize := func(object any) {
		claim, ok := object.(*core.PersistentVolumeClaim)
		if !ok || claim.Annotations["volume.kubernetes.io/storage-provisioner"] != name {
			return
		}
		if err := grow(ctx, client, claim); err != nil {
			klog.ErrorS(err, "a volume does not grow", "claim", klog.KObj(claim))
		}
	}
	// What has failed is tried again with the next resync.
	factory := informers.NewSharedInformerFactory(client, 10*time.Second)
	_, err := factory.Core().V1().PersistentVolumeClaims().Informer().AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc:    resize,
		UpdateFunc: func(_, claim any) { resize(claim) },
	})
	factory.Start(ctx.Done())
	return err
}

func main() {
	kubeconfig := flag.String("kubeconfig", "", "how to reach the API server")
	base := flag.String("base", "", "directory that holds one directory per node")
	name := flag.String("name", "muster.testbed/local", "the storage class's provisioner name")
	flag.Parse()

	config, err := clientcmd.BuildConfigFromFlags("", *kubeconfig)
	if err != nil {
		klog.Fatal(err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	client := kubernetes.NewForConfigOrDie(config)
	if err := watchSizes(ctx, client, *name); err != nil {
		klog.Fatal(err)
	}
	controller.NewProvisionController(ctx, client, *name, directories{*base}, controller.LeaderElection(false)).Run(ctx)
}
