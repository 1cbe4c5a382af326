package web

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	toolkit "github.com/prometheus/exporter-toolkit/web"
	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/internal/connect/socket"
)

// Listen listens on each host:port address. On an error it closes all listeners and
// names the address.
func Listen(addresses []string) ([]net.Listener, error) {
	var listeners []net.Listener
	for _, address := range addresses {
		l, err := socket.Listen("tcp", address)
		if err != nil {
			for _, open := range listeners {
				open.Close()
			}
			return nil, fmt.Errorf("listen on %s: %w", address, err)
		}
		listeners = append(listeners, l)
	}
	return listeners, nil
}

// maxRequest limits a request's URL and headers. It leaves room for the cookies of an authenticating proxy.
const maxRequest = 64 << 10

// stopTimeout is how long requests may continue during shutdown.
const stopTimeout = 5 * time.Second

// Serve serves handler on the listeners until ctx is done. It then waits up to five
// seconds for active requests and returns nil. It returns an error if serving fails
// earlier. configFile is a web configuration file of Prometheus' exporter toolkit, or
// empty for plain HTTP.
func Serve(ctx context.Context, listeners []net.Listener, handler http.Handler, configFile string, logger zerolog.Logger) error {
	toolkitLogger, errorLog := libraryLoggers(logger)
	// Each listener needs its own server, because the toolkit modifies it.
	servers := make([]*http.Server, len(listeners))
	failed := make(chan error, len(listeners))
	for i, l := range listeners {
		servers[i] = &http.Server{
			Handler:        handler,
			MaxHeaderBytes: maxRequest,
			ReadTimeout:    10 * time.Second,
			WriteTimeout:   time.Minute,
			IdleTimeout:    2 * time.Minute,
			ErrorLog:       errorLog,
		}
		go func() {
			err := toolkit.Serve(l, servers[i], &toolkit.FlagConfig{WebConfigFile: &configFile}, toolkitLogger)
			if errors.Is(err, http.ErrServerClosed) {
				err = nil
			}
			failed <- err
		}()
	}
	var err error
	running := len(listeners)
	select {
	case <-ctx.Done():
	case err = <-failed:
		running--
	}
	stop, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	for i, s := range servers {
		if s.Shutdown(stop) != nil {
			s.Close()
		}
		listeners[i].Close() // in case the toolkit failed before serving
	}
	for range running {
		err = errors.Join(err, <-failed)
	}
	return err
}
