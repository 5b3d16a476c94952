package io.flotilla.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** HTTP framing, limits and memory accounting, over real sockets. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HttpConnectionTest {
    private static final HttpLimits LONG_TIMEOUTS = new HttpLimits(2, 600_000, 600_000, 600_000);
    private static final String POST = "POST /v1/echo HTTP/1.1\r\n";
    private static final String CLOSE = "Connection: close\r\n\r\n";
    private static final String STREAM = "GET /v1/stream HTTP/1.1\r\n\r\n";
    private static final int LARGE = 16 << 20;

    private final MemoryBudget budget = new MemoryBudget(64 << 20, 0, new SystemClock());
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final ExecutorService healthThread = Executors.newSingleThreadExecutor();
    private final BlockingQueue<Exchange> streams = new LinkedBlockingQueue<>();
    private final Semaphore drained = new Semaphore(0);
    private final List<Socket> sockets = new ArrayList<>();
    private HttpListener listener;
    private int port;

    private void open(HttpLimits limits, Route... extraRoutes) throws Exception {
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        Route echo = new Route("POST", "/v1/echo", List.of(), (exchange, target, resource) -> {
            exchange.admit(budget);
            exchange.readBody(budget, body -> {
                exchange.respond(200, "text/plain", Map.of(), body.take());
                body.release();
            });
        });
        Route stream = new Route("GET", "/v1/stream", List.of(), (exchange, target, resource) -> {
            exchange.admit(budget);
            exchange.startStream("text/plain", drained::release, error -> exchange.endStream());
            streams.add(exchange);
        });
        List<Page> pages = List.of(
                new Page("/page", () -> new Page.Response(200, "text/plain", "fine")),
                new Page("/health/live", () -> new Page.Response(200, "text/plain", "alive")),
                new Page("/large", () -> new Page.Response(200, "text/plain", "x".repeat(LARGE))));
        Router router = new Router(pages, thread, healthThread, Lists.asList(echo, stream, extraRoutes));
        listener = HttpListener.open(
                new Endpoint("127.0.0.1", port),
                () -> router,
                HttpSecurity.none(new SystemClock()),
                limits,
                new SystemClock(),
                thread);
        thread.submit(() -> {}).get();
    }

    @AfterEach
    void allMemoryIsReleased() throws IOException {
        try {
            for (Socket socket : sockets) {
                socket.close();
            }
            Awaitility.await()
                    .pollDelay(Duration.ZERO)
                    .until(() -> budget.usedBytes() == 0 && budget.waitingRequests() == 0);
        } finally {
            listener.close();
            thread.shutdownNow();
            healthThread.shutdownNow();
        }
    }

    private Socket send(String request) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        sockets.add(socket);
        socket.getOutputStream().write(request.getBytes(UTF_8));
        return socket;
    }

    private static String response(Socket socket) throws IOException {
        try (socket) {
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    private MemoryBudget.Reservation takeOverdraft() {
        return budget.connect(reason -> {}).reserve(30 << 20, () -> {});
    }

    /** Leaves no room for a chunked body. */
    private List<MemoryBudget.Reservation> exhaustBudget() {
        return List.of(budget.connect(reason -> {}).reserve(12 << 20, () -> {}), takeOverdraft());
    }

    @Test
    void pipelinedRequestsAreServedInOrder() throws Exception {
        open(LONG_TIMEOUTS);
        List<String> bodies =
                IntStream.range(100, 700).mapToObj(i -> "<" + i + ">").toList();
        String requests = bodies.stream()
                .map(body -> POST + "Content-Length: 5\r\n\r\n" + body + "HEAD /page HTTP/1.1\r\n\r\n")
                .collect(Collectors.joining());
        String responses = response(send(requests + "GET /page HTTP/1.1\r\n" + CLOSE));
        assertThat(Pattern.compile("<\\d+>").matcher(responses).results().map(match -> match.group()))
                .isEqualTo(bodies);
        assertThat(responses).containsOnlyOnce("fine").endsWith("fine");
    }

    @Test
    void status100ContinueIsSentOnlyOnceMemoryForTheBodyIsReserved() throws Exception {
        open(LONG_TIMEOUTS);
        List<MemoryBudget.Reservation> held = exhaustBudget();
        Socket socket = send(POST + "Expect: 100-continue\r\nTransfer-Encoding: chunked\r\n" + CLOSE);
        Awaitility.await().until(() -> budget.waitingRequests() == 1);
        assertThat(socket.getInputStream().available()).isZero();

        held.forEach(MemoryBudget.Reservation::release);
        assertThat(socket.getInputStream().readNBytes(25)).asString(UTF_8).isEqualTo("HTTP/1.1 100 Continue\r\n\r\n");
        socket.getOutputStream().write("2\r\nab\r\n1\r\nc\r\n0\r\n\r\n".getBytes(UTF_8));
        assertThat(response(socket)).startsWith("HTTP/1.1 200").endsWith("\r\n\r\nabc");
    }

    @Test
    void bodiesTimeOutWaitingForMemoryOrForTheClient() throws Exception {
        open(new HttpLimits(2, 600_000, 600_000, 500));
        assertThat(response(send(POST + "Content-Length: 9\r\n\r\nabc"))).startsWith("HTTP/1.1 408");
        List<MemoryBudget.Reservation> held = exhaustBudget();
        assertThat(response(send(POST + "Transfer-Encoding: chunked\r\n\r\n"))).startsWith("HTTP/1.1 429");
        held.forEach(MemoryBudget.Reservation::release);
    }

    @Test
    void requestsBeyondTheLimitsGetTheirStatusEvenIfTheClientKeepsSending() throws Exception {
        open(HttpLimits.of(16));
        String max = "x".repeat(HttpLimits.BODY_BYTES_MAX);
        String chunked = POST + "Transfer-Encoding: chunked\r\n" + CLOSE;
        List<String> requests = List.of(
                POST + "Content-Length: 8388608\r\n" + CLOSE + max,
                POST + "Content-Length: 8388609\r\n\r\nx" + max,
                POST + "Content-Length: 99999999999\r\nExpect: 100-continue\r\n\r\n",
                chunked + "800001\r\nx" + max + "\r\n0\r\n\r\n",
                chunked + "zz\r\n",
                POST + "Content-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
                POST + "Transfer-Encoding: gzip, chunked\r\n\r\n",
                "GET /" + max,
                POST + "x: " + max,
                POST + "x: y\r\n".repeat(201) + "\r\n");
        List<String> statuses = new ArrayList<>();
        for (String request : requests) {
            statuses.add(response(send(request)).substring(9, 12));
        }
        assertThat(statuses).containsExactly("200", "413", "413", "413", "400", "400", "501", "414", "431", "431");
    }

    @Test
    void aDisconnectReleasesThePartialBody() throws Exception {
        open(LONG_TIMEOUTS);
        Socket socket = send(POST + "Content-Length: 5000\r\n\r\nabc");
        Awaitility.await().until(() -> budget.usedBytes() == 5000);
        socket.close();
        Awaitility.await().until(() -> budget.usedBytes() == 0);
    }

    @Test
    void aResponseCountsAgainstTheMemoryBudgetUntilTheClientReadsIt() throws Exception {
        open(LONG_TIMEOUTS);
        Socket socket = send("GET /v1/stream HTTP/1.0\r\n\r\n");
        Exchange stream = streams.take();
        stream.send(ByteString.copyFrom(new byte[LARGE]));
        stream.endStream();
        assertThat(socket.getInputStream().read()).isEqualTo('H');
        assertThat(stream.isDrained()).isFalse();
        assertThat(budget.usedBytes()).isEqualTo(LARGE);

        assertThat(response(socket).split("\r\n\r\n", 2)[1].length()).isEqualTo(LARGE);
        assertThat(drained.availablePermits()).isOne();
    }

    @Test
    void clientsThatStopReadingAreDisconnected() throws Exception {
        open(new HttpLimits(2, 600_000, 500, 500));
        send(STREAM);
        Socket page = send("GET /large HTTP/1.1\r\n\r\n");
        page.getInputStream().read(); // the page now occupies the thread, unless it has timed out
        Exchange stream = streams.take();
        stream.send(ByteString.copyFrom(new byte[LARGE]));
        stream.awaitFinished();
        thread.submit(() -> {}).get();
        assertThat(response(page).length()).isLessThan(LARGE);
    }

    @Test
    void aStalledStreamIsEvictedWhenMemoryIsShort() throws Exception {
        open(LONG_TIMEOUTS);
        Socket socket = send(STREAM);
        Exchange stream = streams.take();
        stream.send(ByteString.copyFrom(new byte[20 << 20]));
        assertThat(socket.getInputStream().read()).isEqualTo('H');
        // A check evicts nothing before the event loop starts on the content, or while the socket still accepts it.
        Awaitility.await().pollDelay(Duration.ZERO).forever().until(() -> {
            budget.evictStalled();
            return budget.evictions() > 0;
        });
        stream.awaitFinished();
        assertThat(budget.evictions()).isOne();
    }

    @Test
    void statusPagesAreServedWhileTheApiIsAtItsConnectionLimit() throws Exception {
        open(LONG_TIMEOUTS);
        Socket first = send(STREAM);
        Exchange stream = streams.take();
        send(STREAM);
        streams.take();
        for (int i = 0; i <= HttpLimits.RESERVED_CONNECTIONS; i++) {
            assertThat(send(STREAM).getInputStream().readAllBytes())
                    .asString(UTF_8)
                    .startsWith("HTTP/1.1 429")
                    .contains("Retry-After: 1", "http.api.max.connections");
        }
        assertThat(response(send("GET /page HTTP/1.0\r\n\r\n"))).endsWith("fine");

        first.close();
        stream.awaitFinished();
        assertThat(response(send(POST + CLOSE))).startsWith("HTTP/1.1 200");
    }

    @Test
    void healthChecksAreServedWhileSlowClientsHoldEveryPageThread() throws Exception {
        open(LONG_TIMEOUTS);
        assertThat(send("GET /large HTTP/1.1\r\n\r\n").getInputStream().read()).isEqualTo('H');

        assertThat(response(send("GET /health/live HTTP/1.1\r\n" + CLOSE))).endsWith("alive");
    }

    @Test
    void aPageThatIsNotRenderedInTimeGetsAnErrorResponse() throws Exception {
        open(new HttpLimits(2, 600_000, 100, 600_000));
        var unused = thread.submit(streams::take); // blocks the only page thread

        assertThat(response(send("GET /page HTTP/1.1\r\n" + CLOSE)))
                .startsWith("HTTP/1.1 503")
                .contains("/page was not rendered within 100 ms");
    }

    @Test
    void aQueuedRequestIsGarbageCollectedOnceItsConnectionCloses() throws Exception {
        BlockingQueue<Runnable> waiting = new LinkedBlockingQueue<>();
        BlockingQueue<WeakReference<Exchange>> requests = new LinkedBlockingQueue<>();
        Page page = new Page("/busy", () -> new Page.Response(200, "text/plain", "fine"));
        Route busy = new Router(List.of(page), waiting::add, healthThread, List.of())
                .routes()
                .get(0);
        open(LONG_TIMEOUTS, new Route("GET", "/busy", List.of(), (exchange, target, resource) -> {
            busy.handler().handle(exchange, target, resource);
            requests.add(new WeakReference<>(exchange));
        }));
        Socket socket = send("GET /busy HTTP/1.1\r\n\r\n");
        WeakReference<Exchange> request = requests.take();
        socket.setSoLinger(true, 0);
        socket.close();

        Awaitility.await().until(() -> {
            System.gc();
            return request.refersTo(null);
        });
        assertThat(waiting).hasSize(1);
    }

    @Test
    void theClientIdIsReadAsUtf8() throws Exception {
        Route.Handler whoAmI = (exchange, target, resource) -> exchange.authenticate(
                caller -> exchange.respond(200, "text/plain", Map.of(), ByteString.copyFromUtf8(caller.clientId())));
        open(LONG_TIMEOUTS, new Route("GET", "/who", List.of(), whoAmI));
        for (String clientId : List.of("账单-café", "voilà", "…")) {
            assertThat(response(send("GET /who HTTP/1.1\r\nFlotilla-Client-Id: " + clientId + "\r\n" + CLOSE)))
                    .endsWith("\r\n\r\n" + clientId);
        }
    }

    @Test
    void aClientThatHalfClosesStillGetsItsStatusPage() throws Exception {
        open(LONG_TIMEOUTS);
        Socket socket = send("GET http://node/page?%20 HTTP/1.1\r\n\r\n");
        socket.shutdownOutput();
        assertThat(response(socket)).endsWith("fine");
    }
}
