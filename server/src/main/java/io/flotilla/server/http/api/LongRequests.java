package io.flotilla.server.http.api;

import io.flotilla.server.http.Exchange;
import io.flotilla.server.http.HttpException;
import java.util.concurrent.Semaphore;

/** Limits the event streams and waiting receive requests, so that other requests find a connection. Thread-safe. */
final class LongRequests {
    private final int max;
    private final Semaphore permits;

    LongRequests(int max) {
        this.max = max;
        this.permits = new Semaphore(max);
    }

    /** Counts the exchange until it finishes; throws at the limit. */
    void add(Exchange exchange) {
        if (!permits.tryAcquire()) {
            throw HttpException.overloaded("this node serves " + max + " event streams and waiting receive requests;"
                    + " retry, use another broker or raise http.api.max.connections");
        }
        exchange.onFinished(permits::release);
    }
}
