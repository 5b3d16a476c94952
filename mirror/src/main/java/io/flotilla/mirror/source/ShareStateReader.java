package io.flotilla.mirror.source;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.kafka.protocol.MirrorTag;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.Endpoint;
import io.flotilla.proto.internal.v1.ExportShareState;
import io.flotilla.proto.internal.v1.ExportedShareState;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeShareGroupOffsetsRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.jspecify.annotations.Nullable;

/**
 * Reads the state of share groups through any broker of a source, on a connection of its own, because Kafka's admin
 * client sends no tagged fields. One call at a time, which blocks. Its owner closes it, on any thread.
 */
final class ShareStateReader {
    private final Supplier<List<Endpoint>> brokers;
    private final Function<Endpoint, Sources.Connection> connector;
    private final Function<CompletableFuture<AbstractResponse>, AbstractResponse> await;
    private volatile Sources.@Nullable Connection connection;
    private int connects;

    ShareStateReader(
            Supplier<List<Endpoint>> brokers,
            Function<Endpoint, Sources.Connection> connector,
            Function<CompletableFuture<AbstractResponse>, AbstractResponse> await) {
        this.brokers = brokers;
        this.connector = connector;
        this.await = await;
    }

    /** See {@link SourceAdmin#shareState}. After a failure, the next call asks another broker. */
    Optional<ExportedShareState> read(String clusterId, ExportShareState wanted) {
        var request = new DescribeShareGroupOffsetsRequestData();
        MirrorTag.SHARE_STATE.set(request, wanted.toByteArray());
        try {
            AbstractResponse response = send(connect(clusterId), new DescribeShareGroupOffsetsRequest.Builder(request));
            return MirrorTag.SHARE_STATE.in(response.data()).map(ShareStateReader::parse);
        } catch (FlotillaException e) {
            close();
            throw e;
        }
    }

    /** In another cluster at the same address, every group would seem deleted. */
    private Sources.Connection connect(String clusterId) {
        Sources.Connection open = connection;
        if (open == null) {
            List<Endpoint> all = brokers.get();
            if (all.isEmpty()) {
                throw SourceErrors.exception("the source lists no brokers");
            }
            Endpoint broker = all.get(Math.floorMod(connects++, all.size()));
            open = connector.apply(broker);
            connection = open;
            String found = ((MetadataResponse) send(open, new MetadataRequest.Builder(List.of(), false))).clusterId();
            if (!clusterId.equals(found)) {
                throw SourceErrors.exception(
                        "source " + broker + " belongs to cluster " + found + ", not " + clusterId);
            }
        }
        return open;
    }

    private AbstractResponse send(Sources.Connection open, AbstractRequest.Builder<?> request) {
        return await.apply(open.send(request).thenApply(response -> {
            response.memory().release();
            return response.body();
        }));
    }

    private static ExportedShareState parse(byte[] field) {
        try {
            ExportedShareState state = ExportedShareState.parseFrom(field);
            if (state.hasError()) {
                throw SourceErrors.exception("the source did not return its job states: "
                        + state.getError().getMessage());
            }
            return state;
        } catch (InvalidProtocolBufferException e) {
            throw SourceErrors.exception("the source's job states are malformed: " + e.getMessage());
        }
    }

    void close() {
        Sources.Connection open = connection;
        connection = null;
        if (open != null) {
            open.close();
        }
    }
}
