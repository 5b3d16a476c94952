package io.flotilla.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.Endpoint;
import io.flotilla.model.time.SystemClock;
import io.flotilla.server.http.Page.Response;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class HttpListenerTest {
    private static final List<Page> PAGES = List.of(
            new Page("/good", () -> new Response(200, "text/plain", "fine")),
            new Page("/bad", () -> new Response(503, "text/plain", "poorly")),
            new Page("/broken", () -> {
                throw new IllegalStateException("injected");
            }));

    private static final HttpLimits LIMITS = new HttpLimits(0, 1_000, 10_000, 30_000);

    private final CountDownLatch retried = new CountDownLatch(3);
    /** Shortens every delay to at most 10 ms. */
    private final ScheduledExecutorService opening = new ScheduledThreadPoolExecutor(1) {
        @Override
        public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
            retried.countDown();
            return super.schedule(task, Math.min(delay, 10), TimeUnit.MILLISECONDS);
        }
    };

    private final List<Throwable> uncaught = new CopyOnWriteArrayList<>();
    private final ExecutorService serving = Executors.newFixedThreadPool(2, task -> {
        Thread thread = new Thread(task);
        thread.setUncaughtExceptionHandler((which, failure) -> uncaught.add(failure));
        return thread;
    });
    private final int port = freePort();
    private HttpListener listener;

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static int freePort() {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private void open(String host) {
        listener = HttpListener.open(
                new Endpoint(host, port),
                () -> new Router(PAGES, serving, serving, List.of()),
                HttpSecurity.none(new SystemClock()),
                LIMITS,
                new SystemClock(),
                opening);
    }

    private void opened() throws Exception {
        open("127.0.0.1");
        opening.submit(() -> {}).get(10, TimeUnit.SECONDS);
    }

    @AfterEach
    void close() {
        listener.close();
        opening.shutdownNow();
        serving.shutdownNow();
    }

    private String send(String request) throws IOException {
        try (Socket socket = connection()) {
            return send(socket, request);
        }
    }

    private Socket connection() throws IOException {
        return new Socket(InetAddress.getLoopbackAddress(), port);
    }

    private static String send(Socket socket, String request) throws IOException {
        socket.getOutputStream().write(bytes(request + "\r\nHost: x\r\nConnection: close\r\n\r\n"));
        try (InputStream response = socket.getInputStream()) {
            return new String(response.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void pagesAreServedWithTheirStatus() throws Exception {
        opened();
        assertThat(send("GET /good HTTP/1.1")).startsWith("HTTP/1.1 200").endsWith("\r\n\r\nfine");
        assertThat(send("GET /bad?x=1 HTTP/1.1")).startsWith("HTTP/1.1 503").endsWith("\r\n\r\npoorly");
        assertThat(send("HEAD /good HTTP/1.1")).startsWith("HTTP/1.1 200").endsWith("\r\n\r\n");
    }

    @Test
    void unknownPathWrongMethodAndFailingPageGetErrorStatuses() throws Exception {
        opened();
        assertThat(send("GET /good/er HTTP/1.1")).startsWith("HTTP/1.1 404").contains("/bad, /broken, /good");
        assertThat(send("DELETE /good HTTP/1.1")).startsWith("HTTP/1.1 405");
        assertThat(send("GET /broken HTTP/1.1")).startsWith("HTTP/1.1 500").doesNotContain("injected");
    }

    @Test
    void malformedRequestsDoNotBreakTheListener() throws Exception {
        opened();
        for (String malformed : List.of(
                "",
                "GET",
                "GET  ",
                "GET http://[::1 HTTP/1.1",
                "GET /%zz HTTP/1.1",
                "POST /good HTTP/1.1\r\nContent-Length: -7",
                "POST /good HTTP/1.1\r\nContent-Length: 99999999999999999999",
                "POST /good HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nzz",
                "GET /good HTTP/1.1\r\n: \r\n" + "x: y\r\n".repeat(5_000),
                "\u0000\u0001\u0016\u0003\u0001")) {
            assertThat(responseOrReset(malformed)).as(malformed).doesNotContain("fine");
        }
        assertThat(sendUntilServed("GET /good HTTP/1.1")).startsWith("HTTP/1.1 200");
        assertThat(uncaught).isEmpty();
    }

    private String responseOrReset(String malformed) throws IOException {
        try {
            return send(malformed);
        } catch (SocketException e) {
            return "cut off";
        }
    }

    @Test
    void slowClientsAreDisconnectedWhileOthersAreServed() throws Exception {
        opened();
        try (Socket first = connection();
                Socket second = connection();
                Socket third = connection()) {
            for (Socket slow : List.of(first, second, third)) {
                slow.getOutputStream().write(bytes("GET /go"));
            }
            assertThat(sendUntilServed("GET /good HTTP/1.1")).startsWith("HTTP/1.1 200");
            for (Socket slow : List.of(first, second, third)) {
                assertThat(slow.getInputStream().read()).isEqualTo(-1);
            }
        }
    }

    @Test
    void bindIsRetriedWhileThePortIsInUse() throws Exception {
        try (ServerSocket taken = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            opened();
            assertThat(taken.isBound()).isTrue();
        }
        assertThat(sendUntilServed("GET /good HTTP/1.1")).startsWith("HTTP/1.1 200");
    }

    @Test
    void anUnresolvableHostIsRetried() throws Exception {
        open("[unresolvable]"); // a malformed IPv6 literal, which the JDK rejects without a DNS query
        assertThat(retried.await(30, TimeUnit.SECONDS)).isTrue();
    }

    private String sendUntilServed(String request) throws IOException {
        while (true) {
            try {
                return send(request);
            } catch (SocketException e) {
                LockSupport.parkNanos(10_000_000);
            }
        }
    }
}
