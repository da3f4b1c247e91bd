// Enforces NetworkPolicies on one node with kube-router's policy controller, which k3s also embeds. The
// kube-router program itself includes BGP, IPVS and the AWS SDK, and takes much longer to compile.
package main

import (
	"context"
	"flag"
	"log"
	"os/signal"
	"sync"
	"syscall"

	"github.com/cloudnativelabs/kube-router/v2/pkg/controllers/netpol"
	"github.com/cloudnativelabs/kube-router/v2/pkg/healthcheck"
	"github.com/cloudnativelabs/kube-router/v2/pkg/options"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/clientcmd"
)

func main() {
	kubeconfig := flag.String("kubeconfig", "", "path of the kubeconfig file")
	node := flag.String("node", "", "name of this node")
	services := flag.String("services", "", "IPv4 range of the Services")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()

	client := must(kubernetes.NewForConfig(must(clientcmd.BuildConfigFromFlags("", *kubeconfig))))
	watch := func(api cache.Getter, resource string, kind runtime.Object) cache.SharedIndexInformer {
		source := cache.NewListWatchFromClient(api, resource, "", fields.Everything())
		indexers := cache.Indexers{cache.NamespaceIndex: cache.MetaNamespaceIndexFunc}
		informer := cache.NewSharedIndexInformer(source, kind, 0, indexers)
		go informer.Run(ctx.Done())
		cache.WaitForCacheSync(ctx.Done(), informer.HasSynced)
		return informer
	}
	pods := watch(client.CoreV1().RESTClient(), "pods", &core.Pod{})
	spaces := watch(client.CoreV1().RESTClient(), "namespaces", &core.Namespace{})
	policies := watch(client.NetworkingV1().RESTClient(), "networkpolicies", &networking.NetworkPolicy{})

	config := options.NewKubeRouterConfig()
	config.HostnameOverride = *node
	config.ClusterIPCIDRs = []string{*services}
	// The IPv6 rules of this version refer to their ipsets by the wrong names, and cannot be loaded.
	config.EnableIPv4 = true
	newController := func() *netpol.NetworkPolicyController {
		iptables, ipsets, err := netpol.NewIPTablesHandlers(config)
		if err != nil {
			log.Fatal(err)
		}
		return must(netpol.NewNetworkPolicyController(client, config, pods, policies, spaces, &sync.Mutex{}, iptables, ipsets))
	}
	// Cleanup appends to the rules that a controller has buffered, so it needs a controller that never ran.
	controller, cleaner := newController(), newController()
	must(pods.AddEventHandler(controller.PodEventHandler))
	must(spaces.AddEventHandler(controller.NamespaceEventHandler))
	must(policies.AddEventHandler(controller.NetworkPolicyEventHandler))

	// The controller blocks unless its heartbeats are read.
	heartbeats := make(chan *healthcheck.ControllerHeartbeat)
	go func() {
		for range heartbeats {
		}
	}()
	var running sync.WaitGroup
	running.Add(1)
	controller.Run(heartbeats, ctx.Done(), &running)
	running.Wait()
	cleaner.Cleanup()
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
