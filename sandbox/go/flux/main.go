// Command flux reconciles one revision of a manifest with Flux's own libraries. It applies the objects, prunes those
// that only the previous revision has, and waits for the applied objects to become healthy.
//
// It reads a request as JSON from standard input, prints one line for each object, and finds the API server through
// KUBECONFIG. Source fetching, kustomize and the other work of Flux's controllers are not included.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/fluxcd/cli-utils/pkg/kstatus/polling"
	"github.com/fluxcd/cli-utils/pkg/kstatus/polling/clusterreader"
	"github.com/fluxcd/cli-utils/pkg/kstatus/polling/engine"
	"github.com/fluxcd/cli-utils/pkg/object"
	"github.com/fluxcd/pkg/apis/kustomize"
	"github.com/fluxcd/pkg/runtime/cel"
	"github.com/fluxcd/pkg/ssa"
	"github.com/fluxcd/pkg/ssa/normalize"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

type request struct {
	// Name and Namespace identify the Kustomization, whose labels mark the objects that may be pruned.
	Name, Namespace   string
	Objects, Previous []*unstructured.Unstructured
	// Wait and HealthCheckExprs are the Kustomization's fields of the same names.
	Wait             bool
	HealthCheckExprs []kustomize.CustomHealthCheck
	TimeoutSeconds   int
}

var owner = ssa.Owner{Field: "kustomize-controller", Group: "kustomize.toolkit.fluxcd.io"}

func main() {
	if err := reconcile(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func reconcile(ctx context.Context) error {
	var req request
	if err := json.NewDecoder(os.Stdin).Decode(&req); err != nil {
		return err
	}
	manager, err := newManager(req.HealthCheckExprs)
	if err != nil {
		return err
	}
	applied, err := apply(ctx, manager, req)
	if err != nil {
		return err
	}
	fmt.Println(applied)
	pruned, err := prune(ctx, manager, req)
	fmt.Println(pruned)
	if err != nil || !req.Wait {
		return err
	}
	timeout := time.Duration(req.TimeoutSeconds) * time.Second
	return manager.Wait(req.Objects, ssa.WaitOptions{Interval: time.Second, Timeout: timeout, FailFast: true})
}

func newManager(rules []kustomize.CustomHealthCheck) (*ssa.ResourceManager, error) {
	file, err := clientcmd.LoadFromFile(os.Getenv("KUBECONFIG"))
	if err != nil {
		return nil, err
	}
	config, err := clientcmd.NewDefaultClientConfig(*file, nil).ClientConfig()
	if err != nil {
		return nil, err
	}
	config.QPS = -1
	kube, err := client.New(config, client.Options{})
	if err != nil {
		return nil, err
	}
	newReader, err := cel.NewStatusReader(rules)
	if err != nil {
		return nil, err
	}
	poller := polling.NewStatusPoller(kube, kube.RESTMapper(), polling.Options{
		CustomStatusReaders:  []engine.StatusReader{newReader(kube.RESTMapper())},
		ClusterReaderFactory: engine.ClusterReaderFactoryFunc(clusterreader.NewDirectClusterReader),
	})
	return ssa.NewResourceManager(kube, poller, owner), nil
}

func apply(ctx context.Context, manager *ssa.ResourceManager, req request) (*ssa.ChangeSet, error) {
	if err := normalize.UnstructuredList(req.Objects); err != nil {
		return nil, err
	}
	manager.SetOwnerLabels(req.Objects, req.Name, req.Namespace)
	options := ssa.DefaultApplyOptions()
	// Flux takes over the fields of every manager whose name starts with kubectl, which reverts manual edits.
	options.Cleanup.FieldManagers = []ssa.FieldManager{
		{Name: "kubectl", OperationType: metav1.ManagedFieldsOperationApply},
		{Name: "kubectl", OperationType: metav1.ManagedFieldsOperationUpdate},
	}
	return manager.ApplyAllStaged(ctx, req.Objects, options)
}

func prune(ctx context.Context, manager *ssa.ResourceManager, req request) (*ssa.ChangeSet, error) {
	current := object.UnstructuredSetToObjMetadataSet(req.Objects)
	stale := slices.DeleteFunc(req.Previous, func(one *unstructured.Unstructured) bool {
		return current.Contains(object.UnstructuredToObjMetadata(one))
	})
	options := ssa.DefaultDeleteOptions()
	options.Inclusions = manager.GetOwnerLabels(req.Name, req.Namespace)
	options.Exclusions = map[string]string{owner.Group + "/prune": "disabled"}
	return manager.DeleteAll(ctx, stale, options)
}
