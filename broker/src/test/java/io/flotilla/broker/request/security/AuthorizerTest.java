package io.flotilla.broker.request.security;

import static io.flotilla.broker.request.security.TestNode.ALICE;
import static io.flotilla.broker.request.security.TestNode.HOST;
import static io.flotilla.broker.request.security.TestNode.caller;
import static io.flotilla.model.security.AclOperation.ALL;
import static io.flotilla.model.security.AclOperation.DESCRIBE;
import static io.flotilla.model.security.AclOperation.IDEMPOTENT_WRITE;
import static io.flotilla.model.security.AclOperation.READ;
import static io.flotilla.model.security.AclOperation.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.call.CallContext;
import io.flotilla.model.delta.MetadataRecord.AclSet;
import io.flotilla.model.delta.MetadataRecord.TopicCreated;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Decisions follow Kafka's StandardAuthorizer. */
class AuthorizerTest {
    private static final Resource ORDERS = Resource.topic("orders");
    private static final CallContext BOB = caller("bob", "app", HOST);

    private final TestNode node = new TestNode();
    private final Authorizer authorizer = node.authorizer(false);

    @Test
    void denyWinsOverAllow() {
        add(topic("orders"), "User:*", "*", ALL, true);
        add(prefix("ord"), "User:alice", "*", READ, false);

        assertThat(authorizer.check(ALICE, READ, ORDERS).map(FlotillaError::code))
                .contains(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
        assertThat(authorizer.allows(BOB, READ, ORDERS)).isTrue();
    }

    @Test
    void allowingImpliesDescribeButDenyingDoesNot() {
        add(topic("orders"), "User:alice", "*", READ, true);
        add(topic("orders"), "User:alice", "*", WRITE, false);

        assertThat(authorizer.allows(ALICE, DESCRIBE, ORDERS)).isTrue();
    }

    @Test
    void aPrefixCoversTheNamesThatStartWithIt() {
        add(prefix("ord"), "User:alice", "*", READ, true);

        assertThat(authorizer.allows(ALICE, READ, ORDERS)).isTrue();
        assertThat(authorizer.allows(ALICE, READ, Resource.topic("or"))).isFalse();
    }

    @Test
    void theWildcardCoversOnlyItsResourceType() {
        add(topic("*"), "User:alice", "*", READ, true);

        assertThat(authorizer.allows(ALICE, READ, ORDERS)).isTrue();
        assertThat(authorizer.allows(ALICE, READ, Resource.group("orders"))).isFalse();
    }

    @Test
    void anAclWithAHostAppliesOnlyToThatHost() {
        add(topic("orders"), "User:alice", HOST, READ, true);

        assertThat(authorizer.allows(ALICE, READ, ORDERS)).isTrue();
        assertThat(authorizer.allows(caller("alice", "app", "192.0.2.2"), READ, ORDERS))
                .isFalse();
    }

    @Test
    void aSuperUserCannotBeDenied() {
        add(topic("*"), "User:*", "*", ALL, false);

        assertThat(authorizer.allows(caller("admin", "app", HOST), READ, ORDERS))
                .isTrue();
    }

    @Test
    void allowEveryoneIfNoAclFoundStopsApplyingOnceTheResourceHasAnAcl() {
        assertThat(node.authorizer(true).allows(ALICE, READ, ORDERS)).isTrue();
        add(topic("orders"), "User:bob", "*", WRITE, true);
        assertThat(node.authorizer(true).allows(ALICE, READ, ORDERS)).isFalse();
    }

    @Test
    void withoutMetadataTheErrorIsRetriable() {
        node.ready = false;

        assertThat(node.authorizer(true)
                        .check(ALICE, READ, ORDERS)
                        .orElseThrow()
                        .code()
                        .retriable())
                .isTrue();
        assertThat(node.audited).isEmpty();
    }

    @Test
    void topicIdIsAuthorizedByTopicNameAndADenialDoesNotRevealTheName() {
        var id = new TopicId(new UUID(1, 2));
        node.apply(new TopicCreated("orders", id));
        add(topic("orders"), "User:alice", "*", READ, true);
        add(topic("other"), "User:bob", "*", READ, true);

        assertThat(authorizer.checkTopic(ALICE, READ, "", Optional.of(id))).isEmpty();
        assertThat(authorizer.checkTopic(BOB, READ, "other", Optional.of(id))).isPresent();
        assertThat(authorizer
                        .checkTopic(BOB, READ, "", Optional.of(id))
                        .orElseThrow()
                        .message())
                .doesNotContain("orders");
    }

    @Test
    void aProducerNeedsWriteOnSomeTopicOrIdempotentWrite() {
        add(prefix("ord"), "User:alice", "*", WRITE, true);
        add(prefix("ord"), "User:bob", "*", READ, true);
        assertThat(authorizer.checkProducer(ALICE)).isEmpty();
        assertThat(authorizer.checkProducer(BOB).map(FlotillaError::code))
                .contains(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);

        add(
                new ResourcePattern(Resource.Type.CLUSTER, false, "kafka-cluster"),
                "User:bob",
                "*",
                IDEMPOTENT_WRITE,
                true);
        assertThat(authorizer.checkProducer(BOB)).isEmpty();
    }

    @Test
    void aDeniedTopicDoesNotCancelWriteOnThePrefixOfTheSameName() {
        add(prefix("orders"), "User:alice", "*", WRITE, true);
        add(topic("orders"), "User:alice", "*", WRITE, false);

        assertThat(authorizer.allows(ALICE, WRITE, Resource.topic("orders-eu"))).isTrue();
        assertThat(authorizer.checkProducer(ALICE)).isEmpty();
    }

    @Test
    void onlyTheWildcardWithoutADenialAllowsAllResources() {
        add(prefix("o"), "User:alice", "*", READ, true);
        assertThat(authorizer.allowsAll(ALICE, DESCRIBE, Resource.Type.TOPIC)).isFalse();

        add(topic("*"), "User:*", "*", READ, true);
        add(prefix("pay"), "User:bob", "*", DESCRIBE, false);
        add(topic("orders"), "User:alice", "*", WRITE, false);

        assertThat(authorizer.allowsAll(ALICE, DESCRIBE, Resource.Type.TOPIC)).isTrue();
        assertThat(authorizer.allowsAll(ALICE, DESCRIBE, Resource.Type.GROUP)).isFalse();
        assertThat(authorizer.allowsAll(BOB, DESCRIBE, Resource.Type.TOPIC)).isFalse();
    }

    @Test
    void withAllowEveryoneIfNoAclFoundTheAclOfAnotherUserHidesAResource() {
        Authorizer open = node.authorizer(true);
        assertThat(open.allowsAll(ALICE, DESCRIBE, Resource.Type.TOPIC)).isTrue();

        add(prefix("pay"), "User:bob", "*", READ, true);

        assertThat(open.allowsAll(ALICE, DESCRIBE, Resource.Type.TOPIC)).isFalse();
        assertThat(open.allowsAll(BOB, DESCRIBE, Resource.Type.TOPIC)).isTrue();
    }

    private void add(ResourcePattern pattern, String principal, String host, AclOperation operation, boolean allow) {
        node.apply(new AclSet(new Acl(pattern, principal, host, operation, allow), true));
    }

    private static ResourcePattern topic(String name) {
        return new ResourcePattern(Resource.Type.TOPIC, false, name);
    }

    private static ResourcePattern prefix(String name) {
        return new ResourcePattern(Resource.Type.TOPIC, true, name);
    }
}
