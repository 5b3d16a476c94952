package io.flotilla.client;

import io.flotilla.client.internal.rpc.AdminCalls;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.proto.v1.ClusterHealthServiceGrpc;
import io.flotilla.proto.v1.DescribeHealthRequest;
import io.flotilla.proto.v1.DescribeHealthResponse;
import io.flotilla.proto.v1.DescribeNodeRequest;
import java.util.Map;
import java.util.TreeMap;

/**
 * The calls of cluster_health.proto. They block the calling thread, and throw {@link FlotillaException} on failure.
 * Owned and closed by an {@link Admin}. Thread-safe.
 */
public final class HealthAdmin {
    private final AdminCalls calls;

    HealthAdmin(AdminCalls calls) {
        this.calls = calls;
    }

    /** One broker's verdict on the whole cluster. */
    public DescribeHealthResponse describe() {
        return calls.call(
                ClusterHealthServiceGrpc.getDescribeHealthMethod(), DescribeHealthRequest.getDefaultInstance());
    }

    /** A node's version, settings, metrics and threads, as text by file name. */
    public Map<String, String> describeNode(int id) {
        var request = DescribeNodeRequest.newBuilder().setNodeId(id).build();
        return new TreeMap<>(calls.call(ClusterHealthServiceGrpc.getDescribeNodeMethod(), request)
                .getFilesMap());
    }
}
