package io.flotilla.server.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.Endpoint;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.server.config.HttpApiConfig;
import io.flotilla.server.http.HttpLimits;
import io.flotilla.server.http.HttpListener;
import io.flotilla.server.http.HttpSecurity;
import io.flotilla.server.http.Route;
import io.flotilla.server.http.Router;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class ApiAvailabilityTest {
    @ParameterizedTest
    @CsvSource({"false, 403, set http.api.enable=true", "true, 503, Retry-After: 1"})
    void disabledOrStartingApiTellsTheClientWhatToDo(boolean enabled, int status, String remedy) throws Exception {
        Endpoint endpoint;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            endpoint = new Endpoint("127.0.0.1", free.getLocalPort());
        }
        Clock clock = new SystemClock();
        ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
        List<Route> routes = new HttpApi(new HttpApiConfig(enabled, Set.of(), 2), true, thread, clock).routes();
        Router router = new Router(List.of(), thread, thread, routes);
        HttpListener listener = HttpListener.open(
                endpoint, () -> router, HttpSecurity.none(new SystemClock()), HttpLimits.of(2), clock, thread);
        try (listener) {
            thread.submit(() -> {}).get();
            for (Route route : router.routes()) {
                try (Socket socket = new Socket(endpoint.host(), endpoint.port())) {
                    String request = route.method() + " " + route.path() + " HTTP/1.1\r\nHost: localhost\r\n\r\n";
                    socket.getOutputStream().write(request.getBytes(UTF_8));
                    assertThat(socket.getInputStream().readAllBytes())
                            .asString(UTF_8)
                            .startsWith("HTTP/1.1 " + status)
                            .contains(remedy, "NOT_APPLIED");
                }
            }
        } finally {
            thread.shutdownNow();
        }
    }
}
