package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/informers"
	clients "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	"k8s.io/client-go/tools/remotecommand"
)

// testControllers are the controllers that the test binary can act as.
var testControllers = map[string]func(context.Context, *rest.Config, clients.Interface) error{
	"follow":    follow,
	"show":      show,
	"poll":      poll,
	"hurry":     hurry,
	"command":   command,
	"inside":    inside,
	"restless":  restless,
	"hooked":    hooked,
	"issuing":   issuing,
	"electing":  electing,
	"leading":   leading,
	"podless":   podless,
	"timed":     timed,
	"calling":   calling,
	"curious":   curious,
	"admitting": admitting,
}

const controllerVariable = "BE_CONTROLLER"

func beController(name string) int {
	go time.Sleep(1000 * time.Hour) // without any timer, Go takes select {} for a deadlock
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	config, err := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, nil).ClientConfig()
	if err == nil {
		err = testControllers[name](context.Background(), config, clients.NewForConfigOrDie(config))
	}
	if err != nil {
		fmt.Println(err)
		return 1
	}
	return 0
}

func newPod(name string) *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "only", Image: "any"}}},
	}
}

func createSecret(ctx context.Context, client clients.Interface, name string) error {
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: name}}
	_, err := client.CoreV1().Secrets("default").Create(ctx, secret, metav1.CreateOptions{})
	return err
}

// follow creates a Secret for the ConfigMap "task" and records it there, retrying on errors.
func follow(ctx context.Context, _ *rest.Config, client clients.Interface) error {
	factory := informers.NewSharedInformerFactory(client, 0)
	informer := factory.Core().V1().ConfigMaps().Informer()
	handle := func(o any) {
		for wait := 5 * time.Millisecond; ; wait *= 2 {
			if err := followOne(ctx, client, o.(*corev1.ConfigMap)); err == nil || apierrors.IsConflict(err) {
				return
			}
			time.Sleep(wait)
		}
	}
	informer.AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc:    handle,
		UpdateFunc: func(_, o any) { handle(o) },
	})
	factory.Start(ctx.Done())
	select {}
}

func followOne(ctx context.Context, client clients.Interface, task *corev1.ConfigMap) error {
	if task.Name != "task" || task.Annotations["secret"] != "" {
		return nil
	}
	err := createSecret(ctx, client, "made")
	if err != nil && !apierrors.IsAlreadyExists(err) {
		return err
	}
	task = task.DeepCopy()
	metav1.SetMetaDataAnnotation(&task.ObjectMeta, "secret", "made")
	_, err = client.CoreV1().ConfigMaps("default").Update(ctx, task, metav1.UpdateOptions{})
	return err
}

// poll creates a Pod, polls until it is running, and then creates a Secret.
func poll(ctx context.Context, _ *rest.Config, client clients.Interface) error {
	pods := client.CoreV1().Pods("default")
	pod := newPod("polled")
	if _, err := pods.Create(ctx, pod, metav1.CreateOptions{}); err != nil {
		return err
	}
	for pod.Status.Phase != corev1.PodRunning {
		time.Sleep(100 * time.Millisecond)
		var err error
		if pod, err = pods.Get(ctx, "polled", metav1.GetOptions{}); err != nil {
			return err
		}
	}
	err := createSecret(ctx, client, "made")
	if err == nil {
		select {}
	}
	return err
}

// hurry makes a Pod, and a Secret right after it.
func hurry(ctx context.Context, _ *rest.Config, client clients.Interface) error {
	pod := newPod("hurried")
	if _, err := client.CoreV1().Pods("default").Create(ctx, pod, metav1.CreateOptions{}); err != nil {
		return err
	}
	if err := createSecret(ctx, client, "made"); err != nil {
		return err
	}
	select {}
}

// podless creates a StatefulSet whose name is too long for the labels of its Pods.
func podless(ctx context.Context, _ *rest.Config, client clients.Interface) error {
	labels := map[string]string{"app": "podless"}
	set := &appsv1.StatefulSet{ObjectMeta: metav1.ObjectMeta{Name: strings.Repeat("a", 63)}}
	set.Spec.Selector = &metav1.LabelSelector{MatchLabels: labels}
	set.Spec.Template.Labels = labels
	set.Spec.Template.Spec.Containers = []corev1.Container{{Name: "only", Image: "any"}}
	if _, err := client.AppsV1().StatefulSets("default").Create(ctx, set, metav1.CreateOptions{}); err != nil {
		return err
	}
	select {}
}

// show prints the metadata of each ConfigMap and Secret, and exits.
func show(ctx context.Context, _ *rest.Config, client clients.Interface) error {
	maps, err := client.CoreV1().ConfigMaps("default").List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	secrets, err := client.CoreV1().Secrets("default").List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	fmt.Println("all", maps.ResourceVersion)
	for _, o := range maps.Items {
		fmt.Println(o.Name, o.UID, o.ResourceVersion, o.CreationTimestamp, o.Annotations["secret"])
	}
	for _, o := range secrets.Items {
		fmt.Println(o.Name, o.UID, o.ResourceVersion, o.CreationTimestamp)
	}
	return nil
}

// command executes a command in the Pod "worker" over both protocols.
func command(ctx context.Context, config *rest.Config, client clients.Interface) error {
	options := &corev1.PodExecOptions{Command: []string{"greet", "you"}, Stdin: true, Stdout: true, Stderr: true}
	q := client.CoreV1().RESTClient().Post().
		Resource("pods").Namespace("default").Name("worker").SubResource("exec").
		VersionedParams(options, scheme.ParameterCodec)
	spdy, err := remotecommand.NewSPDYExecutor(config, "POST", q.URL())
	if err != nil {
		return err
	}
	socket, err := remotecommand.NewWebSocketExecutor(config, "GET", q.URL().String())
	if err != nil {
		return err
	}
	for _, executor := range []remotecommand.Executor{spdy, socket} {
		var out, errs bytes.Buffer
		err := executor.StreamWithContext(ctx, remotecommand.StreamOptions{
			Stdin: bytes.NewBufferString("hello"), Stdout: &out, Stderr: &errs,
		})
		fmt.Printf("%q %q %v\n", out.String(), errs.String(), err)
	}
	select {}
}

// inside prints the server version, using in-cluster configuration.
func inside(context.Context, *rest.Config, clients.Interface) error {
	config, err := rest.InClusterConfig()
	if err != nil {
		return err
	}
	version, err := clients.NewForConfigOrDie(config).Discovery().ServerVersion()
	if err == nil {
		fmt.Println(version.GitVersion)
	}
	return err
}

// restless writes a timestamp in a loop.
func restless(ctx context.Context, _ *rest.Config, client clients.Interface) error {
	for {
		task, err := client.CoreV1().ConfigMaps("default").Get(ctx, "task", metav1.GetOptions{})
		if err != nil {
			return err
		}
		metav1.SetMetaDataAnnotation(&task.ObjectMeta, "seen", time.Now().Format(time.RFC3339Nano))
		if _, err := client.CoreV1().ConfigMaps("default").Update(ctx, task, metav1.UpdateOptions{}); err != nil {
			return err
		}
	}
}

// electing binds a fixed port, creates a ConfigMap, and runs follow once it is the leader.
func electing(ctx context.Context, config *rest.Config, client clients.Interface) error {
	if _, err := net.Listen("tcp", ":8080"); err != nil {
		return err
	}
	object := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{GenerateName: "process-"}}
	if _, err := client.CoreV1().ConfigMaps("default").Create(ctx, object, metav1.CreateOptions{}); err != nil {
		return err
	}
	lock, err := resourcelock.New("leases", "default", "toy", client.CoreV1(), client.CoordinationV1(),
		resourcelock.ResourceLockConfig{Identity: rand.Text()})
	if err != nil {
		return err
	}
	leaderelection.RunOrDie(ctx, leaderelection.LeaderElectionConfig{
		Lock:          lock,
		LeaseDuration: 15 * time.Second,
		RenewDeadline: 10 * time.Second,
		RetryPeriod:   2 * time.Second,
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: func(ctx context.Context) { follow(ctx, config, client) },
			OnStoppedLeading: func() {},
		},
	})
	return nil
}

// ledger is an external dependency that appends each received line to file and acknowledges it.
func ledger(file string) {
	listener, err := net.Listen("tcp", "127.0.0.1:5433")
	if err != nil {
		panic(err)
	}
	for {
		connection, err := listener.Accept()
		if err != nil {
			panic(err)
		}
		for lines := bufio.NewScanner(connection); lines.Scan(); {
			text, _ := os.ReadFile(file)
			os.WriteFile(file, append(text, lines.Text()+"\n"...), 0o644)
			fmt.Fprintln(connection, "noted")
		}
	}
}
