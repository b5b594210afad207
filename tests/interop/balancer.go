// The applications of tests/interop/balancer.  They use Consul's Go client, and repeat no call.
//
// Usage: balancer ADDRESS DNS-SERVER...
//
// Each call and DNS query prints a line: its result, when it began and ended in
// microseconds, and its subject.  The service "moody" is healthy unless the file
// "sick" exists, and "beating" sends no heartbeats while the file "silent" exists.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/hashicorp/consul/api"
)

const instances = 9

var agent *api.Agent

func report(result string, began time.Time, subject string, detail any) {
	fmt.Printf("%s %d %d %s %q\n", result, began.UnixMicro(), time.Now().UnixMicro(),
		subject, fmt.Sprint(detail))
}

func call(subject string, request func() error) bool {
	began := time.Now()
	if err := request(); err != nil {
		report("failed", began, subject, err)
		return false
	}
	report("called", began, subject, "")
	return true
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

func register(name string, n int, checks ...*api.AgentServiceCheck) bool {
	return call("register", func() error {
		return agent.ServiceRegister(&api.AgentServiceRegistration{
			Name: name, ID: fmt.Sprint(name, "-", n), Port: 80, Checks: checks,
			Address: fmt.Sprint("10.1.0.", n%250+1)})
	})
}

func probe(path string) *api.AgentServiceCheck {
	return &api.AgentServiceCheck{HTTP: "http://" + os.Args[1] + path, Interval: "2s",
		Timeout: "3m", Header: map[string][]string{"X-Password": {"secret"}}}
}

func serveHealth(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("X-Password") != "secret" || r.URL.Path == "/moody" && exists("sick") {
		w.WriteHeader(http.StatusServiceUnavailable)
	}
}

// Every second instance also has a TCP check, and uses the other route for heartbeats.
func beat(n int) {
	id := fmt.Sprint("service:beating-", n)
	checks := []*api.AgentServiceCheck{{CheckID: id, TTL: "40s"}}
	heartbeat := func() error { return agent.PassTTL(id, "") }
	if n%2 == 1 {
		checks = append(checks,
			&api.AgentServiceCheck{TCP: os.Args[1], Interval: "2s", Timeout: "3m"})
		heartbeat = func() error { return agent.UpdateTTL(id, "up", api.HealthPassing) }
	}
	register("beating", n, checks...)
	for ; ; time.Sleep(time.Second) {
		if !exists("silent") {
			call("heartbeat", heartbeat)
		}
	}
}

// Runs the whole life of an instance.  Each call can reach another server.
func deploy(n int) bool {
	id := fmt.Sprint("brief-", n)
	return register("brief", n, &api.AgentServiceCheck{TTL: "1h"}) &&
		call("heartbeat", func() error { return agent.PassTTL("service:"+id, "") }) &&
		call("read", func() error { _, _, err := agent.Service(id, nil); return err }) &&
		call("maintenance", func() error { return agent.EnableServiceMaintenance(id, "") }) &&
		call("deregister", func() error { return agent.ServiceDeregister(id) })
}

// Reports every answer after the first complete one.  It uses TCP, so no address is left out.
func resolve(server, service string) {
	resolver := net.Resolver{PreferGo: true,
		Dial: func(context.Context, string, string) (net.Conn, error) {
			return net.Dial("tcp", server+":8600")
		}}
	for started := false; ; time.Sleep(500 * time.Millisecond) {
		var failure *net.DNSError
		began := time.Now()
		found, err := resolver.LookupIP(context.Background(), "ip4", service+".service.consul.")
		switch {
		case len(found) == instances:
			started = true
			report("resolved", began, server, service)
		case !started:
		case service == "beating" && exists("silent"):
			started = false
			report("expired", began, server, service)
		case errors.As(err, &failure) && !failure.IsNotFound:
			report("unanswered", began, server, err)
		default:
			report("wrong", began, server, fmt.Sprint(service, found))
		}
	}
}

func main() {
	client, err := api.NewClient(api.DefaultConfig())
	if err != nil {
		log.Fatal(err)
	}
	agent = client.Agent()
	go func() { log.Fatal(http.ListenAndServe(os.Args[1], http.HandlerFunc(serveHealth))) }()
	for n := 0; n < instances; n++ {
		go beat(n)
		register("probed", n, probe("/"))
		register("moody", n, probe("/moody"))
	}
	for _, server := range os.Args[2:] {
		go resolve(server, "beating")
		go resolve(server, "probed")
	}
	for n := 0; ; n++ {
		go deploy(n)
		go register("probed", n%instances, probe("/"))
		time.Sleep(time.Second)
	}
}
