package io.flotilla.server.security;

import io.flotilla.broker.network.ClientSecurity;
import io.flotilla.broker.network.OptionalTls;
import io.flotilla.broker.network.TlsDetector;
import io.flotilla.broker.rpc.PeerChannelOptions;
import io.flotilla.broker.security.AuditLog;
import io.flotilla.broker.security.Authenticator;
import io.flotilla.broker.security.Authorizer;
import io.flotilla.broker.security.ClientQuotas;
import io.flotilla.broker.security.TokenVerifier;
import io.flotilla.client.internal.rpc.JvmNameResolverProvider;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import io.flotilla.quorum.raft.network.RaftTls;
import io.flotilla.server.config.SecurityConfig;
import io.flotilla.server.metrics.MetricGroup;
import io.flotilla.server.metrics.Readings;
import io.grpc.ManagedChannel;
import io.grpc.netty.InternalNettyChannelBuilder;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.Channel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The TLS, authentication and authorization of a node's listeners and channels. Built before any of them opens.
 * Thread-safe; holds nothing to close.
 */
public final class NodeSecurity implements MetricGroup {
    /** How often {@link #reloadCertificates} should run. */
    public static final long RELOAD_INTERVAL_MS = 1_000;

    private final SecurityConfig config;
    private final Optional<NodeTls> tls;
    private final Optional<JwksCache> jwks;
    private final Authorizer authorizer;
    private final ClientSecurity clients;
    private final ClientSecurity http;
    private volatile Supplier<Optional<MetadataImage>> source = Optional::empty;

    /**
     * @param workers check passwords and tokens
     * @throws IOException if a key store or trust store cannot be used
     */
    public NodeSecurity(SecurityConfig config, Executor workers, Clock clock) throws IOException {
        this.config = config;
        SecurityConfig.Protocols protocols = config.protocols();
        this.tls = protocols.usesTls() ? Optional.of(new NodeTls(config, clock)) : Optional.empty();
        AuditLog audit =
                protocols.usesTls() || config.acls().enabled() ? AuditLog.toLogger(clock) : Authorizer.DISABLED.audit();
        this.authorizer = new Authorizer(config.acls(), this::metadata, audit);
        Supplier<List<X509Certificate>> authorities =
                () -> tls.map(NodeTls::authorities).orElse(List.of());
        this.jwks = config.jwks().isPresent()
                ? Optional.of(new JwksCache(config.jwks().get().url(), authorities, clock))
                : Optional.empty();
        Optional<TokenVerifier> tokens =
                jwks.map(keys -> new JwtVerifier(config.jwks().orElseThrow(), keys));
        var quotas = new ClientQuotas(this::metadata, clock);
        Function<SecurityConfig.Protocol, ClientSecurity> listener = protocol -> {
            var settings = new Authenticator.Settings(
                    protocol.isTls() && !protocols.acceptsPlaintext(),
                    protocol == SecurityConfig.Protocol.SASL_SSL ? config.mechanisms() : List.of(),
                    config.certificateLogin());
            return new ClientSecurity(
                    new Authenticator(settings, this::metadata, authorizer, tokens, workers, clock),
                    authorizer,
                    quotas);
        };
        this.clients = listener.apply(protocols.client());
        this.http = protocols.http() == protocols.client() ? clients : listener.apply(protocols.http());
    }

    /** For a configuration without TLS, which reads no file and checks no password. */
    public static NodeSecurity withoutTls(SecurityConfig config, Clock clock) {
        try {
            return new NodeSecurity(config, Runnable::run, clock);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Sets the source of ACLs, users and quotas. It must be empty while its metadata may predate this process. */
    public void follow(Supplier<Optional<MetadataImage>> metadata) {
        source = metadata;
    }

    private Optional<MetadataImage> metadata() {
        return source.get();
    }

    public Authorizer authorizer() {
        return authorizer;
    }

    public ClientSecurity clients() {
        return clients;
    }

    public ClientSecurity http() {
        return http;
    }

    /** Adds TLS to an empty pipeline of the client listener, if it uses TLS. */
    public void secureClient(Channel channel) {
        tls.filter(any -> config.protocols().client().isTls())
                .ifPresent(
                        contexts -> channel.pipeline().addLast(new TlsDetector(contexts.client, authorizer.audit())));
    }

    /** As {@link #secureClient}, for the HTTP listener. */
    public void secureHttp(Channel channel) {
        tls.filter(any -> config.protocols().http().isTls())
                .ifPresent(contexts -> channel.pipeline().addLast(new TlsDetector(contexts.http, authorizer.audit())));
    }

    public NettyServerBuilder secureInternal(NettyServerBuilder builder) {
        return betweenNodes()
                .map(contexts -> config.protocols().acceptsPlaintext()
                        ? builder.protocolNegotiator(new OptionalTls(contexts.internal))
                        : builder.sslContext(contexts.internal))
                .orElse(builder);
    }

    public Optional<RaftTls> raft() {
        return betweenNodes().map(contexts -> contexts.raft);
    }

    /** A channel to another node's internal listener, without blocking. The caller shuts it down. */
    public ManagedChannel openChannel(Endpoint endpoint) {
        NettyChannelBuilder builder =
                PeerChannelOptions.configure(NettyChannelBuilder.forTarget(JvmNameResolverProvider.target(endpoint)));
        if (config.protocols().dialsTls()) {
            builder.sslContext(tls.orElseThrow().outbound);
        } else {
            InternalNettyChannelBuilder.setProtocolNegotiatorFactory(builder, PlaintextPeerNegotiator::new);
        }
        return builder.build();
    }

    private Optional<NodeTls> betweenNodes() {
        return tls.filter(any -> config.protocols().internal().isTls());
    }

    /** Reloads the key store and trust store if they have changed. Blocks on file I/O. */
    public void reloadCertificates() {
        tls.ifPresent(NodeTls::reload);
    }

    @Override
    public void read(Readings readings) {
        tls.ifPresent(contexts -> contexts.read(readings));
        jwks.ifPresent(keys -> keys.read(readings));
        readings.counter(
                "authentication_failures_total",
                "Rejected logins, certificates and plaintext requests.",
                authorizer.audit().failedLogins());
        readings.counter(
                "authorization_denials_total",
                "Requests or entries that an ACL check denied.",
                authorizer.audit().denials());
        readings.counter(
                "quota_violations_total",
                "Messages that were followed by a pause, and connections refused, for a quota.",
                clients.quotas().throttled());
    }
}
