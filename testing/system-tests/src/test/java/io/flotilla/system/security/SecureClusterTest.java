package io.flotilla.system.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.nimbusds.jwt.PlainJWT;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.QueueConsumer;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclFilter;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.internal.v1.GroupRecordKey;
import io.flotilla.proto.internal.v1.TransactionalIdValue;
import io.flotilla.proto.v1.Position;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.system.support.ApacheKafka;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.TlsServerCredentials;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import org.apache.kafka.common.security.oauthbearer.internals.secured.BasicOAuthBearerToken;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** TLS, logins, revocation, quotas and the audit log of a node that scripts/start-cluster.sh --secure has started. */
@Tag("process")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class SecureClusterTest {
    @RegisterExtension
    static final SecureCluster CLUSTER = new SecureCluster();

    private static final String TOPIC = "orders";
    private static final String BULK = "bulk";
    private static final String VALUE = "paid";
    private static final String ALICE = "alice";
    private static final String SCRAM = "SCRAM-SHA-256";
    private static final Duration HOUR = Duration.ofHours(1);

    private static final long BYTE_RATE = 100_000;
    private static final int RECORD_BYTES = 50_000;
    private static final int RECORDS = 16;

    /** At the quota the records take 8 s, but the first second and the last record are not throttled. */
    private static final Duration THROTTLED_MIN = Duration.ofSeconds(5);

    private final List<ManagedChannel> channels = new ArrayList<>();

    @TempDir
    Path folder;

    @BeforeAll
    static void createTopicsAndAReader() {
        CLUSTER.fill(TOPIC, VALUE);
        CLUSTER.fill(BULK, VALUE);
        createUser(ALICE, AclOperation.READ, TOPIC);
    }

    @AfterEach
    void closeChannels() {
        channels.forEach(ManagedChannel::shutdownNow);
    }

    @Test
    void plaintextIsRefusedInEveryProtocol() throws IOException {
        ManagedChannel plaintext = Grpc.newChannelBuilder(CLUSTER.client(), InsecureChannelCredentials.create())
                .build();
        channels.add(plaintext);
        assertThatThrownBy(() -> read(plaintext).next()).hasMessageContainingAll("UNAUTHENTICATED", "requires TLS");
        assertRefused(Map.of("bootstrap.servers", CLUSTER.client()), "requires TLS");

        Scrape.Response response = Scrape.get(CLUSTER.http(), "/v1/topics");
        assertThat(response.status()).isEqualTo(401);
        assertThat(response.body()).contains("requires TLS");

        try (var socket = new KafkaSocket(CLUSTER.client())) {
            socket.send(KafkaRequests.metadata(TOPIC), 12);
            assertThat(socket.awaitClosed()).isZero();
        }
    }

    @Test
    void coordinatorsStoreWhichPrincipalTheirStateCountsAgainst() throws IOException {
        Function<String, Map<String, Object>> inGroup = group ->
                asAdmin(Map.of("group.id", group, "enable.auto.commit", "false", "auto.offset.reset", "earliest"));
        try (var consumer = new Consumer(inGroup.apply("native"));
                var kafka = new KafkaConsumer<>(
                        inGroup.apply("classic"), new ByteArrayDeserializer(), new ByteArrayDeserializer());
                var worker = new QueueConsumer(asAdmin(Map.of("group.id", "share")));
                var producer = new Producer(asAdmin(Map.of("transactional.id", "owned")))) {
            consumer.subscribe(List.of(TOPIC));
            kafka.subscribe(List.of(TOPIC));
            worker.subscribe(List.of(TOPIC));
            assertThat(consumer.poll(Duration.ofMinutes(1))).isNotEmpty();
            assertThat(kafka.poll(Duration.ofMinutes(1))).isNotEmpty();
            assertThat(worker.poll(Duration.ofMinutes(1))).isNotEmpty();
            producer.initTransactions();
        }

        Set<String> owned = new HashSet<>();
        for (ConsumerRecord record : readAll("__consumer_offsets")) {
            owned.add(GroupRecordKey.parseFrom(record.key()).getOwner().getGroup());
        }
        assertThat(owned).contains("native", "classic", "share");
        assertThat(TransactionalIdValue.parseFrom(
                                readAll("__transaction_state").get(0).value())
                        .getOwner())
                .isNotZero();
    }

    private static Map<String, Object> asAdmin(Map<String, String> settings) {
        Map<String, Object> config = new HashMap<>(CLUSTER.as("admin").config(CLUSTER.client()));
        config.putAll(settings);
        return config;
    }

    private static List<ConsumerRecord> readAll(String topic) {
        var partition = new TopicPartition(topic, 0);
        List<ConsumerRecord> records = new ArrayList<>();
        try (var consumer = new Consumer(asAdmin(Map.of("auto.offset.reset", "earliest")))) {
            consumer.assign(List.of(partition));
            long end = consumer.endOffsets(List.of(partition)).get(partition);
            while (consumer.position(partition) < end) {
                records.addAll(consumer.poll(TlsClient.TIMEOUT));
            }
        }
        return records;
    }

    @Test
    void aForeignCaIsRefusedInBothDirections() throws Exception {
        var foreign = new CertificateAuthority(folder.resolve("foreign"));
        Path foreignAdmin = foreign.issueClient("admin", 1);

        var distrusting = new TlsClient(foreign.ca(), CLUSTER.secrets().pem("admin"));
        assertRefused(distrusting.config(CLUSTER.client()), "the certificate of", "was rejected");
        var distrusted = new TlsClient(CLUSTER.secrets().ca(), foreignAdmin);
        assertRefused(distrusted.config(CLUSTER.client()), "client", "certificate");
    }

    @Test
    void anExpiredCertificateIsRefused() throws Exception {
        CLUSTER.secrets().issueClient("late", -1);

        assertRefused(CLUSTER.as("late").config(CLUSTER.client()), "certificate");
        awaitLogged("CN=late", "expired");
    }

    @Test
    void aCertificateForAnotherHostIsRefused() throws Exception {
        File pem = CLUSTER.secrets().issueNode(9, "other.invalid", 1).toFile();
        Server misnamed = NettyServerBuilder.forAddress(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        TlsServerCredentials.create(pem, pem))
                .build()
                .start();
        try {
            assertRefused(CLUSTER.as("admin").config("127.0.0.1:" + misnamed.getPort()), "was rejected", "127.0.0.1");
        } finally {
            misnamed.shutdownNow();
        }
    }

    @Test
    void expiredAndUnsignedTokensAreRefused() throws Exception {
        assertRefused(withToken(CLUSTER.token(ALICE, HOUR.negated())), "authentication failed", "expired");
        assertRefused(
                withToken(new PlainJWT(SecureCluster.claims(ALICE, HOUR)).serialize()),
                "authentication failed",
                "sign");
    }

    @Test
    void theInternalAndRaftPortsRefuseAClientCertificate() throws Exception {
        for (String address : List.of(CLUSTER.internal(), CLUSTER.raft())) {
            int logged = CLUSTER.log().length();
            var health = HealthGrpc.newBlockingStub(open(CLUSTER.as("admin"), address))
                    .withDeadlineAfter(TlsClient.TIMEOUT);

            assertThatThrownBy(() -> health.check(HealthCheckRequest.getDefaultInstance()))
                    .hasMessageMatching("(?s)(UNAVAILABLE|UNAUTHENTICATED|PERMISSION_DENIED).*");
            Await.until(
                    "the node logs why " + address + " refused",
                    TlsClient.TIMEOUT,
                    () -> CLUSTER.log().indexOf("not a node certificate", logged) >= 0);
        }
    }

    @Test
    void aClientCannotForwardAPrincipal() throws IOException {
        var headers = new Metadata();
        headers.put(
                Metadata.Key.of("flotilla-forwarded-principal-bin", Metadata.BINARY_BYTE_MARSHALLER),
                "User:CN=admin".getBytes(UTF_8));
        Channel forging =
                ClientInterceptors.intercept(loggedIn(ALICE), MetadataUtils.newAttachHeadersInterceptor(headers));

        assertThatThrownBy(() -> read(forging).next())
                .hasMessageContainingAll("UNAUTHENTICATED", "only nodes may forward a principal");
    }

    @Test
    void theJavaClientLogsInWithAPasswordATokenOrAPkcs12Store() throws Exception {
        CLUSTER.secrets().issueClient("carol", 1);
        CLUSTER.grant(List.of(SecureCluster.acl("CN=carol", AclOperation.READ, Resource.topic(TOPIC))));
        String password = SecureCluster.password("carol");
        Map<String, String> pkcs12 = CLUSTER.anonymous().config(CLUSTER.client());
        pkcs12.put("ssl.keystore.type", "PKCS12");
        pkcs12.put(
                "ssl.keystore.location",
                CLUSTER.secrets().pkcs12("carol", password).toString());
        pkcs12.put("ssl.keystore.password", password);

        for (var config : List.of(CLUSTER.login(ALICE, SCRAM), withToken(CLUSTER.token(ALICE, HOUR)), pkcs12)) {
            try (var consumer = new Consumer(config)) {
                List<TopicPartition> partitions = List.of(new TopicPartition(TOPIC, 0));
                consumer.assign(partitions);
                consumer.seekToBeginning(partitions);
                assertThat(consumer.poll(TlsClient.TIMEOUT)).isNotEmpty();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN", "OAUTHBEARER"})
    void kafkasJavaClientLogsInAndSeesOnlyItsTopic(String mechanism) throws Exception {
        Map<String, Object> config = new HashMap<>(CLUSTER.login(ALICE, mechanism));
        if (mechanism.equals("OAUTHBEARER")) {
            config.put("sasl.login.callback.handler.class", GivenToken.class);
            config.put(
                    "sasl.jaas.config",
                    OAuthBearerLoginModule.class.getName() + " required token=\"" + CLUSTER.token(ALICE, HOUR) + "\";");
        }
        try (var admin = AdminClient.create(config)) {
            assertThat(admin.listTopics().names().get()).containsExactly(TOPIC);
        }
    }

    /** Gives Kafka's client the token in its JAAS options. */
    public static final class GivenToken implements AuthenticateCallbackHandler {
        private String token = "";

        @Override
        public void configure(Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {
            token = String.valueOf(entries.get(0).getOptions().get("token"));
        }

        @Override
        public void handle(Callback[] callbacks) {
            long expiryMs = Instant.now().plus(HOUR).toEpochMilli();
            for (Callback callback : callbacks) {
                if (callback instanceof OAuthBearerTokenCallback wanted) {
                    wanted.token(new BasicOAuthBearerToken(token, Set.of(), expiryMs, ALICE, null));
                }
            }
        }

        @Override
        public void close() {}
    }

    @Test
    void kafkaProducerWithAClientCertificateMaySendALargeFirstRequest() throws Exception {
        Map<String, Object> config = new HashMap<>(CLUSTER.as("admin").config(CLUSTER.client()));
        config.put("enable.idempotence", false); // no InitProducerId ahead of the produce request
        config.put("retries", 0);
        try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            var record = new org.apache.kafka.clients.producer.ProducerRecord<byte[], byte[]>(BULK, new byte[200_000]);
            assertThat(producer.send(record).get().hasOffset()).isTrue();
        }
    }

    /** Without TLS, a batch of this size would be sent with sendfile. */
    @Test
    void aKafkaConsumerReadsALargeBatchOverTls() throws Exception {
        Map<String, Object> config = new HashMap<>(CLUSTER.as("admin").config(CLUSTER.client()));
        byte[] value = new byte[200_000];
        new Random(1).nextBytes(value);
        try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
                var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            var sent = producer.send(new org.apache.kafka.clients.producer.ProducerRecord<>(BULK, value))
                    .get();
            var partition = new org.apache.kafka.common.TopicPartition(BULK, sent.partition());
            consumer.assign(List.of(partition));
            consumer.seek(partition, sent.offset());

            assertThat(consumer.poll(Duration.ofMinutes(1))
                            .records(partition)
                            .get(0)
                            .value())
                    .isEqualTo(value);
        }
    }

    @Test
    void aPythonStubReadsWithAPassword() throws IOException {
        require("/usr/bin/python3 -c 'import flotilla.v1.stream_pb2_grpc'");
        assertThat(run("/usr/bin/python3 testing/system-tests/src/test/clients/secure_reader.py %s %s %s %s <<< %s"
                        .formatted(CLUSTER.client(), TOPIC, ca(), ALICE, SecureCluster.password(ALICE))))
                .isEqualTo(VALUE);
    }

    @Test
    void grpcurlCallsWithACertificate() throws IOException {
        require("grpcurl -version");
        Path pem = CLUSTER.secrets().pem("admin");
        assertThat(run("grpcurl -cacert %s -cert %s -key %s %s flotilla.v1.MetadataService/Describe"
                        .formatted(ca(), pem, pem, CLUSTER.client())))
                .contains(TOPIC);
    }

    @Test
    void curlReadsWithAPasswordATokenOrACertificate() throws Exception {
        require("curl --version");
        for (String login : List.of(
                "-u " + ALICE + ":" + SecureCluster.password(ALICE),
                "--oauth2-bearer " + CLUSTER.token(ALICE, HOUR),
                "--cert " + CLUSTER.secrets().pem("admin"))) {
            assertThat(run("curl -fsS --noproxy '*' --cacert %s %s https://%s/v1/topics/%s/records"
                            .formatted(ca(), login, CLUSTER.http(), TOPIC)))
                    .contains(VALUE);
        }
    }

    @Test
    void kcatReadsWithScram() throws IOException {
        require("kcat -V");
        assertThat(run("kcat -C -e -q -o beginning -b " + CLUSTER.client() + " -t " + TOPIC
                        + " -X security.protocol=SASL_SSL -X sasl.mechanisms=SCRAM-SHA-512 -X ssl.ca.location=" + ca()
                        + " -X sasl.username=" + ALICE + " -X sasl.password=" + SecureCluster.password(ALICE)))
                .isEqualTo(VALUE);
    }

    @Test
    void kafkasAclCommandAddsAndListsAnAcl() throws IOException {
        ApacheKafka.assumeDownloaded();
        ApacheKafka.tool(folder, "AclCommand --add --allow-principal User:dave --operation Read --group g" + asAdmin());

        assertThat(ApacheKafka.tool(folder, "AclCommand --list --group g" + asAdmin()))
                .contains("User:dave", "READ");
        Acl added = SecureCluster.acl("dave", AclOperation.READ, Resource.group("g"));
        assertThat(CLUSTER.admin().security().describeAcls(AclFilter.ANY)).contains(added);
    }

    @Test
    void theCommandLineCreatesAUserAndAllowsItToRead() throws IOException {
        run("scripts/flotilla users --create --user erin --password-file -" + asAdmin() + " <<< "
                + SecureCluster.password("erin"));
        run("scripts/flotilla acls --add --allow-principal User:erin --operation Read --topic " + TOPIC + asAdmin());

        assertThat(run("scripts/flotilla acls --list --topic " + TOPIC + asAdmin()))
                .contains("User:erin");
        assertThat(read(loggedIn("erin")).hasNext()).isTrue();
    }

    @Test
    void revokingAnAclEndsAnOpenRead() throws IOException {
        Acl acl = createUser("revoked", AclOperation.READ, TOPIC);
        Iterator<ReadResponse> stream = read(loggedIn("revoked"));
        assertThat(stream.hasNext()).isTrue();

        CLUSTER.revoke(List.of(acl));

        assertThatThrownBy(() -> stream.forEachRemaining(response -> {}))
                .hasMessageContainingAll("PERMISSION_DENIED", "not allowed READ");
    }

    @Test
    void deletingAUserEndsAnOpenRead() throws IOException {
        createUser("deleted", AclOperation.READ, TOPIC);
        Channel channel = loggedIn("deleted");
        Iterator<ReadResponse> stream = read(channel);
        assertThat(stream.hasNext()).isTrue();

        CLUSTER.admin().security().deleteUser("deleted");

        assertThatThrownBy(() -> stream.forEachRemaining(response -> {})).hasMessageContaining("revoked");
        assertThatThrownBy(() -> read(channel).next()).hasMessageContaining("UNAUTHENTICATED");
    }

    @Test
    void deletingAUserEndsAnEventStreamWithAnErrorEvent() throws IOException {
        require("curl --version");
        createUser("tailing", AclOperation.READ, TOPIC);
        String command = "curl -fsSN -m 60 --noproxy * -H Accept:text/event-stream --cacert %s -u tailing:%s"
                + " https://%s/v1/topics/%s/records";
        Process curl = new ProcessBuilder(
                        command.formatted(ca(), SecureCluster.password("tailing"), CLUSTER.http(), TOPIC)
                                .split(" "))
                .redirectErrorStream(true)
                .start();
        try (BufferedReader events = curl.inputReader(StandardCharsets.UTF_8)) {
            assertThat(events.readLine()).startsWith("id: ");

            CLUSTER.admin().security().deleteUser("tailing");

            assertThat(events.lines().collect(Collectors.joining("\n")))
                    .containsPattern("event: error\ndata: [^\n]*revoked[^\n]*\n$");
        } finally {
            curl.destroyForcibly();
        }
    }

    @Test
    void onlyTheGrpcProducerOverItsQuotaIsThrottled() throws Exception {
        createWriters("slow-grpc", "fast-grpc");
        try (var slow = new Producer(CLUSTER.login("slow-grpc", SCRAM));
                var fast = new Producer(CLUSTER.login("fast-grpc", SCRAM))) {
            assertOnlySlowIsThrottled(
                    value -> slow.send(new ProducerRecord(BULK, null, value)),
                    value -> fast.send(new ProducerRecord(BULK, null, value)));
        }
    }

    @Test
    void onlyTheKafkaProducerOverItsQuotaIsThrottled() throws Exception {
        createWriters("slow-kafka", "fast-kafka");
        try (var slow = kafkaProducer("slow-kafka");
                var fast = kafkaProducer("fast-kafka")) {
            assertOnlySlowIsThrottled(
                    value -> slow.send(new org.apache.kafka.clients.producer.ProducerRecord<>(BULK, value)),
                    value -> fast.send(new org.apache.kafka.clients.producer.ProducerRecord<>(BULK, value)));
        }
    }

    private static KafkaProducer<byte[], byte[]> kafkaProducer(String user) {
        Map<String, Object> config = new HashMap<>(CLUSTER.login(user, SCRAM));
        return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
    }

    private static void createWriters(String slow, String fast) {
        createUser(slow, AclOperation.WRITE, BULK);
        createUser(fast, AclOperation.WRITE, BULK);
        setQuota(slow, QuotaKey.Type.PRODUCER_BYTE_RATE, BYTE_RATE);
    }

    private static void assertOnlySlowIsThrottled(Function<byte[], Future<?>> slow, Function<byte[], Future<?>> fast)
            throws Exception {
        // Connecting and logging in must not count as throttling.
        slow.apply(new byte[1]).get();
        fast.apply(new byte[1]).get();

        var throttled = new FutureTask<>(() -> timeToSend(slow));
        new Thread(throttled, "throttled-producer").start();
        Duration unthrottled = timeToSend(fast);

        assertThat(throttled.isDone())
                .as("done before the other, which took %s", unthrottled)
                .isFalse();
        assertThat(throttled.get()).isGreaterThan(THROTTLED_MIN);
    }

    private static Duration timeToSend(Function<byte[], Future<?>> producer) throws Exception {
        byte[] incompressible = new byte[RECORD_BYTES];
        new Random(1).nextBytes(incompressible);
        long startNanos = System.nanoTime();
        for (int i = 0; i < RECORDS; i++) {
            producer.apply(incompressible).get();
        }
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    @Test
    void aConnectionOverTheQuotaIsRefused() throws IOException {
        createUser("single", AclOperation.READ, TOPIC);
        setQuota("single", QuotaKey.Type.MAX_CONNECTIONS, 1);
        Channel first = loggedIn("single");
        assertThat(read(first).hasNext()).isTrue();

        Channel second = loggedIn("single");
        assertThatThrownBy(() -> read(second).next()).hasMessageContaining("max_connections=1");
        assertThat(read(first).hasNext()).isTrue();
    }

    @Test
    void theAuditLogHasDenialsChangesAndFailedLogins() throws IOException {
        createUser("audited", AclOperation.WRITE, BULK);
        Channel channel = loggedIn("audited");
        assertThatThrownBy(() -> read(channel).next()).hasMessageContaining("PERMISSION_DENIED");
        assertRefused(
                CLUSTER.anonymous().config(CLUSTER.client(), SCRAM, "audited", SecureCluster.password("another")),
                "the password is wrong");

        awaitLogged("event=change", "User:CN=admin", "CreateAcls", "User:audited");
        awaitLogged("event=denied", "User:audited", "READ", TOPIC);
        awaitLogged("event=authentication_failed", "the password is wrong");
    }

    /** Runs last, so that it checks the node's log output from all other tests. */
    @Test
    @Order(Integer.MAX_VALUE)
    void noSecretIsLoggedOrDescribed() {
        String header = SecureCluster.basic(ALICE).substring("Basic ".length());
        String configs =
                CLUSTER.admin().describeConfigs(ConfigResource.broker(1)).toString();

        assertThat(CLUSTER.log() + configs)
                .doesNotContain(SecureCluster.PASSWORD_PREFIX, header, "PRIVATE KEY")
                .doesNotContainPattern("eyJ[\\w-]+\\.eyJ");
    }

    private static Acl createUser(String user, AclOperation operation, String topic) {
        Acl acl = SecureCluster.acl(user, operation, Resource.topic(topic));
        CLUSTER.createUser(user);
        CLUSTER.grant(List.of(acl));
        return acl;
    }

    private static void setQuota(String user, QuotaKey.Type type, long limit) {
        var key = new QuotaKey(user, "", type);
        CLUSTER.admin().security().alterQuotas(Map.of(key, OptionalLong.of(limit)));
        assertThat(CLUSTER.admin().security().describeQuotas()).containsEntry(key, limit);
    }

    private Map<String, String> withToken(String token) throws IOException {
        Path file = Files.writeString(Files.createTempFile(folder, "token", ".jwt"), token);
        Map<String, String> config = CLUSTER.anonymous().config(CLUSTER.client());
        config.put("security.protocol", "SASL_SSL");
        config.put("sasl.mechanism", "OAUTHBEARER");
        config.put("sasl.oauthbearer.token.endpoint.url", "file:" + file);
        return config;
    }

    private static void assertRefused(Map<String, String> config, String... cause) {
        assertThatThrownBy(() -> {
                    try (var admin = new Admin(config)) {
                        admin.listTopics();
                    }
                })
                .satisfies(refusal -> assertThat(cause)
                        .allSatisfy(part -> assertThat(refusal.getMessage()).containsIgnoringCase(part)));
    }

    private static void awaitLogged(String... parts) {
        Await.until(
                "the node logs a line with " + List.of(parts),
                TlsClient.TIMEOUT,
                () -> CLUSTER.log().lines().anyMatch(line -> Stream.of(parts).allMatch(line::contains)));
    }

    private Channel open(TlsClient client, String address) throws IOException {
        ManagedChannel channel = client.channel(address);
        channels.add(channel);
        return channel;
    }

    private Channel loggedIn(String user) throws IOException {
        var headers = new Metadata();
        headers.put(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), SecureCluster.basic(user));
        return ClientInterceptors.intercept(
                open(CLUSTER.anonymous(), CLUSTER.client()), MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    /** Opens a Read stream from the start of the topic. It stays open after the last record. */
    private static Iterator<ReadResponse> read(Channel channel) {
        return StreamServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(TlsClient.TIMEOUT)
                .read(ReadRequest.newBuilder()
                        .setTopic(TOPIC)
                        .setPosition(Position.POSITION_EARLIEST)
                        .build());
    }

    private static Path ca() {
        return CLUSTER.secrets().ca();
    }

    private static String asAdmin() {
        return " --bootstrap-server " + CLUSTER.client() + " --command-config " + CLUSTER.commandConfig();
    }

    private String run(String command) throws IOException {
        try (var client = new ClientProcess(command, Files.createTempFile(folder, "client", ".out"))) {
            return String.join("\n", client.finish());
        }
    }

    private void require(String probe) throws IOException {
        try (var client = new ClientProcess(probe, folder.resolve("probe"))) {
            assumeTrue(client.awaitExit() == 0 || System.getenv("CI") != null, "not set up: " + probe);
        }
    }
}
