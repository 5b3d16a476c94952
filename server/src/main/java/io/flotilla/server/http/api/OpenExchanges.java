package io.flotilla.server.http.api;

import com.google.common.util.concurrent.Uninterruptibles;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.server.http.Exchange;
import io.flotilla.server.http.HttpException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;

/** The API's unfinished requests, so that each gets a response when the broker stops. Thread-safe. */
final class OpenExchanges {
    private static final Duration COMPLETION_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration WRITE_TIMEOUT = Duration.ofMillis(500);
    private static final String STOPPING = "this broker is stopping; retry on another broker";

    private final Set<Exchange> exchanges = ConcurrentHashMap.newKeySet();

    void add(Exchange exchange) {
        exchanges.add(exchange);
        exchange.onFinished(() -> exchanges.remove(exchange));
    }

    /** Ends event streams with an error, lets other requests complete, then fails the rest. Blocks. */
    void drain() {
        List<Exchange> open = List.copyOf(exchanges);
        CountDownLatch finished = new CountDownLatch(open.size());
        for (Exchange exchange : open) {
            exchange.onFinished(finished::countDown);
            exchange.failStream(FlotillaError.notApplied(ErrorCode.LEADER_NOT_AVAILABLE, STOPPING));
        }
        if (!Uninterruptibles.awaitUninterruptibly(finished, COMPLETION_TIMEOUT)) {
            var failure = new HttpException(FlotillaError.unknown(ErrorCode.LEADER_NOT_AVAILABLE, STOPPING));
            open.forEach(exchange -> exchange.fail(failure));
            var unused = Uninterruptibles.awaitUninterruptibly(finished, WRITE_TIMEOUT);
        }
    }
}
