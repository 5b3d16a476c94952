package io.flotilla.mirror.source;

import com.google.common.base.Preconditions;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.Endpoint;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.InetSocketAddress;
import java.sql.Connection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.BootstrapConfiguration;
import org.apache.kafka.clients.KafkaClient;
import org.apache.kafka.clients.MetadataRecoveryStrategy;
import org.apache.kafka.clients.MetadataUpdater;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.KafkaAdminClient;
import org.apache.kafka.clients.admin.internals.AdminMetadataManager;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.AppInfoParser;

/** Reaches sources through the network classes of kafka-clients, with a limit on the size of every response. */
public final class NetworkSources implements Sources {
    /** Below any size that text or a TLS alert would be read as. */
    static final int RESPONSE_BYTES_MAX = (int) Math.min(Runtime.getRuntime().maxMemory() / 8, 320 << 20);

    static final int HANDSHAKE_BYTES_MAX = 512 << 10;

    private static final String CLIENT_ID = "flotilla-mirror";
    private static final int BACKOFF_MS = 100;
    private static final int BACKOFF_MS_MAX = 1_000;
    private static final int CONNECT_MS_MAX = 5_000;
    private static final int REQUEST_MS_MAX = 30_000;

    private final Function<List<Endpoint>, Credentials> credentials;
    private final Executor threads;

    /**
     * @param credentials reads those of the given bootstrap servers, for each new connection
     * @param threads has a thread for each request in flight
     */
    public NetworkSources(Function<List<Endpoint>, Credentials> credentials, Executor threads) {
        this.credentials = credentials;
        this.threads = threads;
    }

    @Override
    public Credentials credentials(String bootstrapServers) {
        return credentials.apply(Sources.parse(bootstrapServers));
    }

    @Override
    public Connection connect(String bootstrapServers, Endpoint broker, MemoryPool memory) {
        return new SourceConnection(() -> credentials(bootstrapServers), broker, memory, threads);
    }

    @Override
    public CompletableFuture<SourceAdmin> open(String bootstrapServers, MemoryPool memory, Task task) {
        return CompletableFuture.supplyAsync(
                () -> new KafkaSourceAdmin(new SourceCluster(this, bootstrapServers, memory, task), threads), threads);
    }

    /** Admin retries most failures until it times out, so a connection of our own finds their cause first. */
    @Override
    public Admin admin(String bootstrapServers, MemoryPool memory) {
        List<Endpoint> servers = Sources.parse(bootstrapServers);
        Credentials current = credentials.apply(servers);
        Set<String> failures = new LinkedHashSet<>();
        for (Endpoint server : servers) {
            var probe = new SourceConnection(() -> current, server, memory, threads);
            try {
                probe.call(new MetadataRequest.Builder(List.of(), false))
                        .memory()
                        .release();
                return newAdmin(server, current, memory);
            } catch (FlotillaException e) {
                failures.add(e.error().message());
            } finally {
                probe.closeClient();
            }
        }
        throw SourceErrors.exception(
                String.join(". ", failures.stream().limit(3).toList()));
    }

    /** Admin.create accepts responses of any size. Only a package-private factory takes another network client. */
    private static Admin newAdmin(Endpoint server, Credentials credentials, MemoryPool memory) {
        var config = new AdminClientConfig(Map.of(
                AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG,
                server.toString(),
                AdminClientConfig.CLIENT_ID_CONFIG,
                CLIENT_ID,
                AdminClientConfig.ENABLE_METRICS_PUSH_CONFIG,
                false));
        var metadata = new AdminMetadataManager(SourceChannels.SILENT, BACKOFF_MS, REQUEST_MS_MAX, false);
        metadata.update(
                Cluster.bootstrap(List.of(InetSocketAddress.createUnresolved(server.host(), server.port()))),
                Time.SYSTEM.milliseconds());
        NetworkClient client = newClient(
                SourceChannels.builder(credentials, bytes -> Preconditions.checkState(bytes <= HANDSHAKE_BYTES_MAX)),
                metadata.updater(),
                RESPONSE_BYTES_MAX,
                new AdminBuffers(memory));
        try {
            Method factory = KafkaAdminClient.class.getDeclaredMethod(
                    "createInternal",
                    AdminClientConfig.class,
                    AdminMetadataManager.class,
                    KafkaClient.class,
                    Time.class);
            factory.setAccessible(true);
            Admin admin = (Admin) factory.invoke(null, config, metadata, client, Time.SYSTEM);
            AppInfoParser.unregisterAppInfo("kafka.admin.client", CLIENT_ID, null); // no setting omits this bean
            return admin;
        } catch (ReflectiveOperationException e) {
            client.close();
            throw SourceErrors.exception("cannot create Kafka's admin client: " + SourceErrors.rootMessage(e));
        }
    }

    static NetworkClient newClient(
            ChannelBuilder channels,
            MetadataUpdater metadata,
            int responseBytesMax,
            org.apache.kafka.common.memory.MemoryPool buffers) {
        var selector =
                new Selector(
                        responseBytesMax,
                        Selector.NO_IDLE_TIMEOUT_MS,
                        new Metrics(),
                        Time.SYSTEM,
                        CLIENT_ID,
                        Map.of(),
                        false,
                        false,
                        channels,
                        buffers,
                        SourceChannels.SILENT) {
                    @Override
                    public void poll(long timeoutMs) throws IOException {
                        releaseDecoded();
                        super.poll(buffers instanceof AdminBuffers admin ? admin.startPoll(timeoutMs) : timeoutMs);
                    }

                    @Override
                    public void close() {
                        releaseDecoded();
                        super.close();
                    }

                    /** Kafka's clients release only the buffers of incomplete responses. */
                    private void releaseDecoded() {
                        completedReceives().forEach(receive -> buffers.release(receive.payload()));
                    }
                };
        return new NetworkClient(
                selector,
                metadata,
                CLIENT_ID,
                1,
                BACKOFF_MS,
                BACKOFF_MS_MAX,
                Selector.USE_DEFAULT_BUFFER_SIZE,
                Selector.USE_DEFAULT_BUFFER_SIZE,
                REQUEST_MS_MAX,
                CONNECT_MS_MAX,
                CONNECT_MS_MAX,
                Time.SYSTEM,
                true,
                new ApiVersions(),
                SourceChannels.SILENT,
                MetadataRecoveryStrategy.NONE,
                BootstrapConfiguration.DISABLED,
                /* metadataClusterCheckEnable= */ false);
    }
}
