package io.flotilla.broker.request.security;

import static io.flotilla.broker.request.security.TestNode.ALICE;
import static io.flotilla.broker.request.security.TestNode.HOST;
import static io.flotilla.broker.request.security.TestNode.caller;
import static io.flotilla.model.security.AclOperation.ALL;
import static io.flotilla.model.security.AclOperation.DESCRIBE;
import static io.flotilla.model.security.AclOperation.IDEMPOTENT_WRITE;
import static io.flotilla.model.security.AclOperation.READ;
import static io.flotilla.model.security.AclOperation.WRITE;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.call.CallContext;
import io.flotilla.model.delta.MetadataRecord.AclSet;
import io.flotilla.model.delta.MetadataRecord.TopicCreated;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Decisions follow Kafka's StandardAuthorizer. */
class AuthorizerTest {
    private static final Resource ORDERS = Resource.topic("orders");
    private static final CallContext BOB = caller("bob", "app", HOST);
    private static final CallContext ADMIN = caller("admin", "app", HOST);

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

        add(topic("orders"), "User:alice", "*", DESCRIBE, false);
        assertThat(authorizer.allowsAll(ALICE, DESCRIBE, Resource.Type.TOPIC)).isFalse();
    }

    @Test
    void withAllowEveryoneIfNoAclFoundTheAclOfAnotherUserHidesAResource() {
        Authorizer open = node.authorizer(true);
        assertThat(open.allowsAll(ALICE, DESCRIBE, Resource.Type.TOPIC)).isTrue();

        add(prefix("pay"), "User:bob", "*", READ, true);

        assertThat(open.allowsAll(ALICE, DESCRIBE, Resource.Type.TOPIC)).isFalse();
        assertThat(open.allowsAll(BOB, DESCRIBE, Resource.Type.TOPIC)).isTrue();
    }

    @Test
    void withAllowEveryoneIfNoAclFoundAWildcardAclStillDecidesAboutEveryResource() {
        Authorizer open = node.authorizer(true);
        assertThat(open.allowsAny(ALICE, WRITE, Resource.Type.KEY)).isTrue();

        var keys = new ResourcePattern(Resource.Type.KEY, false, "*");
        add(keys, "User:*", "*", ALL, true);
        add(keys, "User:alice", "*", ALL, false);

        assertThat(open.allowsAny(ALICE, WRITE, Resource.Type.KEY)).isFalse();
        assertThat(open.allowsAny(BOB, WRITE, Resource.Type.KEY)).isTrue();
    }

    @Test
    void aclsOfAnotherTypeDoNotAllowAnyTopic() {
        add(new ResourcePattern(Resource.Type.GROUP, false, "*"), "User:alice", "*", ALL, true);

        assertThat(authorizer.allowsAny(ALICE, READ, Resource.Type.TOPIC)).isFalse();
        assertThat(authorizer.allowsAny(ADMIN, READ, Resource.Type.TOPIC)).isTrue();
    }

    @Test
    void aForwardedPublishHasNoHostSoOnlyTheAllowingAclsOfAHostApply() {
        add(topic("orders"), "User:alice", HOST, WRITE, true);
        add(topic("orders"), "User:alice", "192.0.2.2", WRITE, false);

        assertThat(authorizer.allows(caller("alice", "app", ""), WRITE, ORDERS)).isTrue();
    }

    @Test
    void aClientWithoutAuthenticationIsUserAnonymous() {
        var anonymous = new CallContext(CallContext.ANONYMOUS, "app", HOST, "client", Long.MAX_VALUE, "");
        add(topic("orders"), "User:ANONYMOUS", "*", READ, true);

        assertThat(authorizer.mayDescribeTopic(anonymous, "orders")).isTrue();
        assertThat(authorizer.mayDescribeTopic(ALICE, "orders")).isFalse();
    }

    @Test
    void onlySuperUsersReadTheLogOfTheKeyValueStore() {
        add(topic("*"), "User:*", "*", ALL, true);
        add(new ResourcePattern(Resource.Type.GROUP, false, "*"), "User:*", "*", ALL, true);
        Resource log = Resource.topic(InternalTopics.KV);
        MetadataImage image = node.metadata().orElseThrow();
        Authorizer current = authorizer.at(image.withFeatureLevel(FeatureRange.KV));

        assertThat(current.allows(ALICE, READ, log)).isFalse();
        assertThat(current.allows(ADMIN, READ, log)).isTrue();
        assertThat(current.allows(ALICE, DESCRIBE, log)).isTrue();
        assertThat(current.allows(ALICE, READ, Resource.group(log.name()))).isTrue();
        assertThat(current.allows(ALICE, READ, Resource.topic(InternalTopics.CONSUMER_OFFSETS)))
                .isTrue();
        assertThat(authorizer.at(image.withFeatureLevel(FeatureRange.KV - 1)).allows(ALICE, READ, log))
                .as("a user's topic at that level")
                .isTrue();
    }

    @Test
    void aSubjectHasTheAclsOfItsTopicUnlessAnAclCoversOnlyItsOwnName() {
        add(topic("orders"), "User:alice", "*", READ, true);
        assertThat(List.of("orders-key", "orders-value", "orders-shop.Paid")).allMatch(authorizer.subjectsOf(ALICE));
        assertThat(List.of("orders-eu", "payments-value")).noneMatch(authorizer.subjectsOf(ALICE));

        add(prefix("orders-shop"), "User:bob", "*", READ, true);

        assertThat(authorizer.subjectsOf(ALICE)).rejects("orders-shop.Paid");
        assertThat(authorizer.subjectsOf(BOB)).accepts("orders-shop.Paid");
    }

    @Test
    void aRequestWithATopicIdAndAnotherNameNeedsBothTopics() {
        var id = Optional.of(new TopicId(new UUID(1, 2)));
        assertThat(authorizer.checkTopic(ALICE, READ, "", id).map(FlotillaError::code))
                .contains(ErrorCode.UNKNOWN_TOPIC_ID);
        assertThat(authorizer.checkTopic(ADMIN, READ, "", id)).isEmpty();
        node.apply(new TopicCreated("orders", id.get()));
        add(topic("orders"), "User:alice", "*", READ, true);

        assertThat(authorizer.checkTopic(ALICE, READ, "orders", id)).isEmpty();
        assertThat(authorizer.checkTopic(ALICE, READ, "other", id)).isPresent();
        assertThat(authorizer.checkTopic(ALICE, READ, "other", Optional.empty()))
                .isPresent();
        assertThat(authorizer.checkTopic(BOB, READ, "", id).orElseThrow().message())
                .contains(id.get().toString());
    }

    @Test
    void withoutMetadataOnlyUnrestrictedCallersAreServed() {
        node.ready = false;

        assertThatThrownBy(() -> authorizer.subjectsOf(ALICE)).hasMessageContaining("not loaded");
        assertThat(authorizer.checkTopic(ALICE, READ, "", Optional.of(new TopicId(new UUID(1, 2)))))
                .contains(Authorizer.NOT_READY);
        assertThat(authorizer.subjectsOf(ADMIN)).accepts("orders-value");
        assertThat(Authorizer.DISABLED.allows(ALICE, READ, ORDERS)).isTrue();
        assertThat(Authorizer.DISABLED.isEnabled()).isFalse();
        assertThat(authorizer.isEnabled()).isTrue();
    }

    @Test
    void aDeniedActionDoesNotRunAndIsAudited() {
        add(topic("orders"), "User:alice", "*", READ, true);
        List<String> ran = new ArrayList<>();

        authorizer.require(ALICE, READ, ORDERS);
        assertThat(authorizer.ifAllowed(ALICE, READ, ORDERS, () -> completedFuture(ran.add("alice"))))
                .isCompletedWithValue(true);
        assertThat(node.audited).isEmpty();
        assertThat(authorizer.ifAllowed(BOB, READ, ORDERS, () -> completedFuture(ran.add("bob"))))
                .isCompletedExceptionally();

        assertThat(ran).containsExactly("alice");
        assertThat(node.audited).singleElement().asString().contains("User:bob", "orders");
        assertThatThrownBy(() -> authorizer.require(BOB, READ, ORDERS)).hasMessageContaining("User:bob");
    }

    @Test
    void aChangeOfAclsOrSettingsOutdatesCachedDecisions() {
        Authorizer.Version alice = authorizer.versionFor(ALICE.principal());
        Authorizer.Version admin = authorizer.versionFor(ADMIN.principal());
        node.apply(new TopicCreated("orders", new TopicId(new UUID(1, 2))));
        assertThat(alice.isSameAs(authorizer.versionFor(ALICE.principal()))).isTrue();
        assertThat(alice.isSameAs(node.authorizer(true).versionFor(ALICE.principal())))
                .isFalse();

        add(topic("orders"), "User:alice", "*", READ, false);

        assertThat(alice.isSameAs(authorizer.versionFor(ALICE.principal()))).isFalse();
        assertThat(admin.isSameAs(authorizer.versionFor(ADMIN.principal()))).isTrue();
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
