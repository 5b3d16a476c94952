package io.flotilla.server.security;

import io.flotilla.broker.request.network.ClientSecurity;
import io.flotilla.broker.request.network.OptionalTls;
import io.flotilla.broker.request.network.TlsDetector;
import io.flotilla.broker.request.rpc.ListenerOptions;
import io.flotilla.broker.request.rpc.PeerChannelOptions;
import io.flotilla.broker.request.security.AuditLog;
import io.flotilla.broker.request.security.Authenticator;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.broker.request.security.ClientQuotas;
import io.flotilla.broker.request.security.TokenVerifier;
import io.flotilla.client.internal.rpc.JvmNameResolverProvider;
import io.flotilla.kafka.security.PrincipalRules;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.ListenerSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.StaticConfig;
import io.flotilla.model.time.Clock;
import io.flotilla.quorum.raft.network.RaftTls;
import io.flotilla.server.config.SecurityConfig;
import io.flotilla.server.config.SecurityConfig.ListenerSecurity;
import io.flotilla.server.metrics.MetricGroup;
import io.flotilla.server.metrics.Readings;
import io.grpc.ManagedChannel;
import io.grpc.netty.InternalNettyChannelBuilder;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * The TLS, authentication and authorization of a node's listeners and channels. Built before any of them opens.
 * Thread-safe; holds nothing to close.
 */
public final class NodeSecurity implements MetricGroup {
    /** How often {@link #reloadCertificates} should run. */
    public static final long RELOAD_INTERVAL_MS = 1_000;

    private final SecurityConfig config;
    private final Map<SecurityConfig.Stores, NodeTls> tls = new LinkedHashMap<>();
    private final Map<ClientListener, SslContext> clientTls = new HashMap<>();
    private final Optional<SslContext> httpTls;
    private final Optional<JwksCache> jwks;
    private final EffectiveSecurity effective;
    private final Authorizer authorizer;
    private final Map<ClientListener, ClientSecurity> clients = new HashMap<>();
    private final ClientSecurity http;
    private volatile Supplier<Optional<MetadataImage>> source = Optional::empty;

    /**
     * @param workers check passwords and tokens
     * @throws IOException if a key store or trust store cannot be used
     * @throws IllegalArgumentException if a JAAS configuration or keytab cannot be used
     */
    public NodeSecurity(SecurityConfig config, Executor workers, Clock clock) throws IOException {
        this.config = config;
        SecurityConfig.Protocols protocols = config.protocols();
        for (SecurityConfig.Stores stores : config.tlsHosts().keySet()) {
            tls.put(stores, new NodeTls(config, stores, clock));
        }
        this.effective = new EffectiveSecurity(config, this::metadata);
        boolean secured = config.usesTls() || config.usesSasl();
        AuditLog audit =
                AuditLog.toLogger(clock, () -> secured || effective.current().enabled());
        this.authorizer = new Authorizer(effective, this::metadata, audit);
        if (config.overridesSuperUsers()) {
            audit.overridden(
                    BrokerConfigKey.SUPER_USERS,
                    String.join(";", new TreeSet<>(config.acls().superUsers())));
        }
        Supplier<List<X509Certificate>> authorities = () -> Optional.ofNullable(tls.get(config.stores()))
                .map(NodeTls::authorities)
                .orElse(List.of());
        this.jwks = config.jwks().isPresent()
                ? Optional.of(new JwksCache(config.jwks().get().url(), authorities, clock))
                : Optional.empty();
        Optional<TokenVerifier> tokens =
                jwks.map(keys -> new JwtVerifier(config.jwks().orElseThrow(), keys));
        var quotas = new ClientQuotas(this::metadata, clock);
        BiFunction<ClientListener, ListenerSecurity, ClientSecurity> security = (listener, demands) -> {
            var settings = new Authenticator.Settings(
                    demands.protocol().isTls() && !protocols.acceptsPlaintext(),
                    demands.mechanisms(),
                    config.certificateLogin(),
                    demands.protocol() == SecurityConfig.Protocol.SASL_PLAINTEXT,
                    effective.rules(listener.name(), demands),
                    new ParsedRules(PrincipalRules::forCertificates, demands.subjectRules()),
                    demands.kerberos().map(KeytabAcceptor::open));
            return new ClientSecurity(
                    listener,
                    new Authenticator(settings, this::metadata, authorizer, tokens, workers, clock),
                    authorizer,
                    quotas,
                    this::isCaughtUp,
                    () -> closedBecause(listener.name()));
        };
        for (var client : config.clients().entrySet()) {
            clients.put(client.getKey(), security.apply(client.getKey(), client.getValue()));
            if (client.getValue().protocol().isTls()) {
                clientTls.put(
                        client.getKey(),
                        tls(client.getValue().stores())
                                .forGrpc(client.getValue().clientAuth()));
            }
        }
        this.http = httpClients(security);
        this.httpTls = config.http().protocol().isTls()
                ? Optional.of(tls(config.http().stores()).forHttp(config.http().clientAuth()))
                : Optional.empty();
    }

    /** HTTP has the default listener's principal rules. With equal settings, it shares its limit on failed logins. */
    private ClientSecurity httpClients(BiFunction<ClientListener, ListenerSecurity, ClientSecurity> security) {
        ClientListener first = config.clients().keySet().stream().findFirst().orElse(ClientListener.DEFAULT);
        boolean shared = config.http().equals(config.clients().get(first));
        ClientSecurity base = shared ? clients(first) : security.apply(first, config.http());
        return new ClientSecurity(
                shared ? first : ClientListener.DEFAULT,
                base.authenticator(),
                base.authorizer(),
                base.quotas(),
                base.caughtUp(),
                () -> closedBecause(ListenerSettings.HTTP));
    }

    private Optional<String> closedBecause(String listener) {
        return Optional.ofNullable(effective.closedListeners().get(listener));
    }

    private NodeTls tls(SecurityConfig.Stores stores) {
        return Objects.requireNonNull(tls.get(stores));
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

    /**
     * As {@link #follow(Supplier)}, on a broker.
     *
     * @param own what the broker registers with
     * @param applied its latest metadata, however old
     */
    public void follow(Supplier<Optional<MetadataImage>> metadata, StaticConfig own, Supplier<MetadataImage> applied) {
        effective.onBroker(own, applied);
        follow(metadata);
    }

    /** Audits each change of the cluster's security keys. Call it on the metadata loop. */
    public void onChange(MetadataImage before, MetadataImage after) {
        if (isCaughtUp()
                && ClusterSettings.isInForce(before)
                && !before.brokerConfigs().equals(after.brokerConfigs())) {
            for (BrokerConfigKey key : ClusterSettings.KEYS) {
                String old = ClusterSettings.value(before, key);
                String now = ClusterSettings.value(after, key);
                if (key.isSecurityKey() && !old.equals(now)) {
                    authorizer.audit().settingChanged(key, old, now);
                }
            }
        }
    }

    /** Why a listener is closed, if one is weaker than the cluster requires. */
    public Optional<String> closedListener() {
        return effective.closedListeners().values().stream().findFirst();
    }

    /** Empty while the metadata may predate this process. */
    public Optional<MetadataImage> metadata() {
        return source.get();
    }

    /** Whether the metadata is at least as new as this process. */
    public boolean isCaughtUp() {
        return metadata().isPresent();
    }

    public ClientQuotas quotas() {
        return http.quotas();
    }

    public Authorizer authorizer() {
        return authorizer;
    }

    public ClientSecurity clients(ClientListener listener) {
        return Objects.requireNonNull(clients.get(listener));
    }

    public ClientSecurity http() {
        return http;
    }

    /** Adds TLS to an empty pipeline of a client listener, if it uses TLS. */
    public void secureClient(ClientListener listener, Channel channel) {
        Optional.ofNullable(clientTls.get(listener)).ifPresent(context -> secure(channel, context));
    }

    /** As {@link #secureClient}, for the HTTP listener. */
    public void secureHttp(Channel channel) {
        httpTls.ifPresent(context -> secure(channel, context));
    }

    private void secure(Channel channel, SslContext context) {
        channel.pipeline().addLast(new TlsDetector(context, authorizer.audit()));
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
        return openChannel(endpoint, 0);
    }

    /** @param windowBytes raises the HTTP/2 flow control window */
    public ManagedChannel openChannel(Endpoint endpoint, int windowBytes) {
        NettyChannelBuilder builder = PeerChannelOptions.configure(
                        NettyChannelBuilder.forTarget(JvmNameResolverProvider.target(endpoint)))
                .flowControlWindow(Math.max(ListenerOptions.WINDOW_BYTES, windowBytes));
        if (config.protocols().dialsTls()) {
            builder.sslContext(tls(config.stores()).outbound);
        } else {
            InternalNettyChannelBuilder.setProtocolNegotiatorFactory(builder, PlaintextPeerNegotiator::new);
        }
        return builder.build();
    }

    private Optional<NodeTls> betweenNodes() {
        return Optional.ofNullable(tls.get(config.stores()))
                .filter(any -> config.protocols().internal().isTls());
    }

    /** Checks the dates of the certificates in use. */
    public List<CertificateDates.Problem> checkCertificates(Instant now) {
        return tls.entrySet().stream()
                .flatMap(stores -> stores.getValue().checkDates(stores.getKey(), now).stream())
                .distinct()
                .toList();
    }

    /** Reloads the key store and trust store if they have changed. Blocks on file I/O. */
    public void reloadCertificates() {
        tls.values().forEach(NodeTls::reload);
    }

    @Override
    public void read(Readings readings) {
        if (!tls.isEmpty()) {
            NodeTls.read(tls.values(), readings);
        }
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
                http.quotas().throttled());
    }
}
