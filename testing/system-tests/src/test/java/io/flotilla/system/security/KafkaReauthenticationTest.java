package io.flotilla.system.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jose.JOSEException;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.ShareRequests;
import io.flotilla.testkit.internal.Await;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import org.apache.kafka.common.security.oauthbearer.internals.secured.BasicOAuthBearerToken;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Kafka connections whose credentials expire (KIP-368), and what connections of different principals share. */
@Tag("process")
class KafkaReauthenticationTest {
    @RegisterExtension
    static final SecureCluster CLUSTER = new SecureCluster();

    private static final String USER = "alice";
    private static final String TOPIC = "orders";
    private static final Duration LIFETIME = Duration.ofSeconds(8);

    /** How long the broker still accepts an expired token: the default of sasl.oauthbearer.clock.skew.seconds. */
    private static final Duration CLOCK_SKEW = Duration.ofSeconds(30);

    @BeforeAll
    static void createTopic() {
        CLUSTER.fill(TOPIC, "first");
        CLUSTER.grant(List.of(SecureCluster.acl(USER, AclOperation.WRITE, Resource.topic(TOPIC))));
    }

    @Test
    void producerWithoutRetriesReauthenticatesAndFailsNoSendWhenItsTokenExpires() throws Exception {
        Map<String, Object> config = new HashMap<>(CLUSTER.login(USER, "OAUTHBEARER"));
        config.put("sasl.login.callback.handler.class", ShortLivedTokens.class);
        config.put("sasl.jaas.config", OAuthBearerLoginModule.class.getName() + " required;");
        config.put("sasl.login.refresh.window.factor", 0.5);
        config.put("enable.idempotence", false);
        config.put("retries", 0);
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            long endNanos = System.nanoTime() + LIFETIME.plusSeconds(1).toNanos();
            Await.until("the producer has re-authenticated and its first token has expired", TlsClient.TIMEOUT, () -> {
                sent.add(producer.send(new ProducerRecord<>(TOPIC, new byte[1])));
                return System.nanoTime() - endNanos > 0 && reauthentications(producer) > 0;
            });
        }
        long first = sent.get(0).get().offset();
        for (int i = 0; i < sent.size(); i++) {
            assertThat(sent.get(i).get().offset()).isEqualTo(first + i);
        }
    }

    @Test
    void longPollReturnsNoRecordsIfThePasswordChangesWhileItWaits() throws Exception {
        String topic = "late";
        CLUSTER.fill(topic, "first");
        CLUSTER.createUser(USER);
        CLUSTER.grant(List.of(SecureCluster.acl(USER, AclOperation.READ, Resource.topic(topic))));
        try (Socket socket = logIn(USER)) {
            var poll = KafkaRequests.fetch(topic, Uuid.ZERO_UUID, 1).setMaxWaitMs(60_000);
            socket.getOutputStream().write(KafkaSocket.frame(poll, 11, 1));

            CLUSTER.admin().security().setPassword(USER, "changed-password", 4096);
            assertThat(CLUSTER.admin().security().describeUsers()).isNotEmpty();
            CLUSTER.fill(topic, "confidential");

            var input = new DataInputStream(socket.getInputStream());
            var frame = new ByteBufferAccessor(ByteBuffer.wrap(input.readNBytes(input.readInt())));
            assertThat(frame.readInt()).as("correlation id").isEqualTo(1);
            var partition = new FetchResponseData(frame, (short) 11)
                    .responses()
                    .get(0)
                    .partitions()
                    .get(0);
            assertThat(partition.highWatermark()).isEqualTo(2);
            assertThat(FetchResponse.recordsSize(partition)).isZero();
        }
    }

    @Test
    void shareSessionBelongsToThePrincipalThatOpenedIt() throws Exception {
        for (String user : List.of("bob", "carol")) {
            CLUSTER.createUser(user);
        }
        CLUSTER.grant(List.of(
                SecureCluster.acl("bob", AclOperation.READ, Resource.group("workers")),
                SecureCluster.acl("carol", AclOperation.READ, Resource.group("workers"))));
        var member = new ShareRequests("workers", "member", TOPIC, Uuid.randomUuid());
        try (Socket first = logIn("bob");
                Socket second = logIn("bob");
                Socket other = logIn("carol")) {
            assertThat(shareFetch(first, member, 0)).isEqualTo(Errors.NONE);
            assertThat(shareFetch(other, member, 1)).isEqualTo(Errors.SHARE_SESSION_NOT_FOUND);
            assertThat(shareFetch(other, member, 0)).isEqualTo(Errors.NONE);
            assertThat(shareFetch(other, member, -1)).isEqualTo(Errors.NONE);
            assertThat(shareFetch(second, member, 1)).isEqualTo(Errors.NONE);
        }
    }

    private static Errors shareFetch(Socket socket, ShareRequests member, int epoch) throws IOException {
        return Errors.forCode(
                ((ShareFetchResponseData) TlsClient.call(socket, member.fetch(epoch, 0), (short) 2)).errorCode());
    }

    private static Socket logIn(String user) throws Exception {
        Socket socket = CLUSTER.anonymous().socket(CLUSTER.client());
        TlsClient.call(socket, new SaslHandshakeRequestData().setMechanism("PLAIN"), (short) 1);
        byte[] login = ("\0" + user + "\0" + SecureCluster.password(user)).getBytes(UTF_8);
        TlsClient.call(socket, new SaslAuthenticateRequestData().setAuthBytes(login), (short) 2);
        return socket;
    }

    private static double reauthentications(KafkaProducer<?, ?> producer) {
        return producer.metrics().values().stream()
                .filter(metric -> metric.metricName().name().equals("successful-reauthentication-total"))
                .mapToDouble(metric -> (Double) metric.metricValue())
                .sum();
    }

    /** Gives Kafka's client a new token on every callback. */
    public static final class ShortLivedTokens implements AuthenticateCallbackHandler {
        @Override
        public void configure(Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {}

        @Override
        public void handle(Callback[] callbacks) throws IOException {
            for (Callback callback : callbacks) {
                if (callback instanceof OAuthBearerTokenCallback wanted) {
                    long expiryMs = Instant.now().plus(LIFETIME).toEpochMilli();
                    wanted.token(new BasicOAuthBearerToken(token(), Set.of(), expiryMs, USER, null));
                }
            }
        }

        private static String token() throws IOException {
            try {
                return CLUSTER.token(USER, LIFETIME.minus(CLOCK_SKEW));
            } catch (JOSEException | ParseException e) {
                throw new IOException(e);
            }
        }

        @Override
        public void close() {}
    }
}
