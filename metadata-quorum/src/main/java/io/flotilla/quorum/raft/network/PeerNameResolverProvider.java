package io.flotilla.quorum.raft.network;

import io.flotilla.model.id.Endpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.io.grpc.EquivalentAddressGroup;
import org.apache.ratis.thirdparty.io.grpc.NameResolver;
import org.apache.ratis.thirdparty.io.grpc.NameResolverProvider;
import org.apache.ratis.thirdparty.io.grpc.NameResolverRegistry;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusOr;
import org.jspecify.annotations.Nullable;

/**
 * Resolves Raft peers with {@link InetAddress} alone, so that names such as {@code node_1} work and only the JVM caches
 * addresses. The counterpart of the client's JvmNameResolverProvider for Ratis's shaded gRPC, which shares no types
 * with it. Thread-safe.
 */
public final class PeerNameResolverProvider extends NameResolverProvider {
    private static final String SCHEME = "flotilla";
    private static final PeerNameResolverProvider INSTANCE = new PeerNameResolverProvider();

    private PeerNameResolverProvider() {}

    /** Makes this the default resolver, since Ratis dials a bare host:port. Idempotent. */
    public static void install() {
        NameResolverRegistry.getDefaultRegistry().register(INSTANCE);
    }

    @Override
    protected boolean isAvailable() {
        return true;
    }

    @Override
    protected int priority() {
        return 6; // gRPC's DNS resolver has 5
    }

    @Override
    public String getDefaultScheme() {
        return SCHEME;
    }

    @Override
    public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
        return SCHEME.equals(target.getScheme())
                ? new Resolver(Endpoint.parse(target.getPath().substring(1)), args)
                : null;
    }

    /** Runs in the channel's synchronization context, except for the blocking lookup. */
    private static final class Resolver extends NameResolver {
        private final Endpoint endpoint;
        private final Args args;
        private @Nullable Listener2 listener;
        private boolean resolving;

        Resolver(Endpoint endpoint, Args args) {
            this.endpoint = endpoint;
            this.args = args;
        }

        @Override
        public String getServiceAuthority() {
            return endpoint.toString();
        }

        @Override
        public void start(Listener2 newListener) {
            listener = newListener;
            refresh();
        }

        @Override
        public void refresh() {
            if (resolving || listener == null) {
                return;
            }
            resolving = true;
            Objects.requireNonNull(args.getOffloadExecutor()).execute(() -> {
                ResolutionResult result = ResolutionResult.newBuilder()
                        .setAddressesOrError(lookUp())
                        .build();
                args.getSynchronizationContext().execute(() -> {
                    resolving = false;
                    if (listener != null) {
                        listener.onResult2(result);
                    }
                });
            });
        }

        private StatusOr<List<EquivalentAddressGroup>> lookUp() {
            try {
                return StatusOr.fromValue(Stream.of(InetAddress.getAllByName(endpoint.host()))
                        .map(address -> new EquivalentAddressGroup(new InetSocketAddress(address, endpoint.port())))
                        .toList());
            } catch (IOException e) {
                return StatusOr.fromStatus(Status.UNAVAILABLE
                        .withDescription("Unable to resolve host " + endpoint.host())
                        .withCause(e));
            }
        }

        @Override
        public void shutdown() {
            listener = null;
        }
    }
}
