package io.flotilla.mirror.source;

import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.ManualMetadataUpdater;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.NetworkClientUtils;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.memory.SimpleMemoryPool;
import org.apache.kafka.common.network.InvalidReceiveException;
import org.apache.kafka.common.network.NetworkReceive;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.utils.Time;
import org.jspecify.annotations.Nullable;

/** A connection whose request blocks one thread, so that a slow name lookup, login or broker delays no other. */
final class SourceConnection implements Sources.Connection {
    private static final int HANDSHAKE_MS_MAX = 10_000;

    private final Supplier<Credentials> credentials;
    private final Endpoint broker;
    private final Node node;
    private final MemoryPool memory;
    private final Executor threads;
    private final Semaphore grantedOrClosed = new Semaphore(0);
    private volatile @Nullable NetworkClient client;
    private volatile boolean closed;

    // The following fields are guarded by this.
    private String origin = "";
    private boolean ready;
    private MemoryPool.Lease lease;

    /** Why a response was rejected. Kafka's selector only reports a disconnect. */
    private @Nullable String rejection;

    SourceConnection(Supplier<Credentials> credentials, Endpoint broker, MemoryPool memory, Executor threads) {
        this.credentials = credentials;
        this.broker = broker;
        this.node = new Node(0, broker.host(), broker.port());
        this.memory = memory;
        this.threads = threads;
        this.lease = memory.emptyLease();
    }

    @Override
    public CompletableFuture<Sources.Response> send(AbstractRequest.Builder<?> request) {
        return CompletableFuture.supplyAsync(() -> call(request), threads);
    }

    synchronized Sources.Response call(AbstractRequest.Builder<?> request) {
        NetworkClient network = open();
        try {
            ready = ready || (!closed && NetworkClientUtils.awaitReady(network, node, Time.SYSTEM, HANDSHAKE_MS_MAX));
            // The source may have imposed a quota delay.
            while (ready && !network.isReady(node, nowMs()) && !network.connectionFailed(node)) {
                network.poll(network.throttleDelayMs(node, nowMs()), nowMs());
            }
            if (!network.isReady(node, nowMs())) {
                throw new IOException("not connected");
            }
            ClientResponse response = NetworkClientUtils.sendAndReceive(
                    network, network.newClientRequest(node.idString(), request, nowMs(), true), Time.SYSTEM);
            network.poll(0, nowMs()); // the selector holds the response until its next poll
            var result = new Sources.Response(
                    response.responseBody(), response.requestHeader().apiVersion(), lease);
            lease = memory.emptyLease();
            return result;
        } catch (IOException | RuntimeException e) {
            lease.release();
            String message = "source " + broker + ": " + describe(e);
            throw ready && rejection != null
                    ? FlotillaError.notApplied(ErrorCode.MESSAGE_TOO_LARGE, message)
                            .exception()
                    : SourceErrors.exception(message + " (" + origin + ")");
        }
    }

    private NetworkClient open() {
        NetworkClient network = client;
        if (network == null) {
            if (closed) {
                throw SourceErrors.exception("the connection to source " + broker + " is closed");
            }
            Credentials current = credentials.get();
            origin = current.origin();
            network = NetworkSources.newClient(
                    SourceChannels.builder(current, this::checkSize),
                    new ManualMetadataUpdater(),
                    NetworkReceive.UNLIMITED,
                    new Buffers());
            client = network;
        }
        return network;
    }

    private String describe(Exception failure) {
        if (rejection != null) {
            return rejection;
        } else if (failure instanceof ApiException) {
            return SourceErrors.describe(failure);
        } else if (failure instanceof RuntimeException) {
            return "its response is not in Kafka's protocol; check the address";
        }
        return ready
                ? "the connection was closed or timed out; check that it runs, and whether it requires TLS or SASL"
                : "cannot connect; check the address, that the broker runs, and whether it requires TLS";
    }

    private void checkSize(int bytes) {
        if (bytes <= (ready ? NetworkSources.RESPONSE_BYTES_MAX : NetworkSources.HANDSHAKE_BYTES_MAX)) {
            return;
        } else if (ready) {
            rejection = "a response of " + bytes + " bytes exceeds the limit of " + NetworkSources.RESPONSE_BYTES_MAX
                    + ", an eighth of the heap; give this broker a larger heap";
        } else if (bytes >>> 16 == 0x1503) { // the start of a TLS alert
            rejection = "it requires TLS; set security.protocol to SSL or SASL_SSL";
        } else {
            rejection = "its response is not in Kafka's protocol; check the address";
        }
        throw new InvalidReceiveException(rejection);
    }

    private static long nowMs() {
        return Time.SYSTEM.milliseconds();
    }

    @Override
    public void close() {
        closed = true;
        grantedOrClosed.release();
        NetworkClient network = client;
        if (network != null) {
            network.initiateClose();
        }
        threads.execute(this::closeClient);
    }

    synchronized void closeClient() {
        NetworkClient network = client;
        if (network != null) {
            network.close();
        }
    }

    /** Leases memory once a response's size is known, so that a fetch that waits for records holds none. */
    private final class Buffers extends SimpleMemoryPool {
        Buffers() {
            super(Long.MAX_VALUE, Integer.MAX_VALUE, false, null);
        }

        @Override
        public ByteBuffer tryAllocate(int bytes) {
            checkSize(bytes);
            lease.release();
            grantedOrClosed.drainPermits();
            lease = memory.acquire(bytes, grantedOrClosed::release);
            while (!lease.isGranted()) {
                if (closed) {
                    throw new InvalidReceiveException("closed");
                }
                grantedOrClosed.acquireUninterruptibly();
            }
            return ByteBuffer.allocate(bytes);
        }

        @Override
        public void release(ByteBuffer buffer) {}
    }
}
