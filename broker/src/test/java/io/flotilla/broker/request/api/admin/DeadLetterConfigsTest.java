package io.flotilla.broker.request.api.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.broker.request.security.DeadLetterPolicy;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.DeadLetterPrincipal;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigResourceType;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Who may send a group's failed records where. The group has read the topic "jobs". */
class DeadLetterConfigsTest {
    private static final String GROUP = "workers";
    private static final String TOPIC_NAME = "errors.deadletterqueue.topic.name";
    private static final String HOST = "192.0.2.1";

    private MetadataImage image = MetadataImage.EMPTY.withFeatureLevel(FeatureRange.QUEUES);
    private final Authorizer authorizer = new Authorizer(
            new Authorizer.Settings(true, Set.of("User:admin"), false),
            () -> Optional.of(image),
            Authorizer.DISABLED.audit());
    private final SimulatedLoop clock = new SimulatedLoop();
    private DeadLetterConfigs configs = configs(authorizer);

    DeadLetterConfigsTest() {
        topic("jobs", "cleanup.policy", "delete");
        topic("failed", "errors.deadletterqueue.group.enable", "true");
        allow(AclOperation.ALTER_CONFIGS, Resource.group(GROUP), true);
    }

    @Test
    void principalNeedsItsAclsAtTheChangeAndAtEachWrite() {
        assertThat(alter("alice", TOPIC_NAME, "failed")).contains("WRITE on topic 'failed'");
        allow(AclOperation.WRITE, Resource.topic("failed"), true);
        assertThat(alter("alice", TOPIC_NAME, "failed"))
                .contains("READ on topic")
                .doesNotContain("jobs");
        allow(AclOperation.READ, Resource.topic("jobs"), true);
        assertThat(alter("alice", TOPIC_NAME, "failed")).isEmpty();

        assertThat(problem("jobs")).isEmpty();
        assertThat(problem("later")).contains("User:alice", "lacks READ on topic 'later'");
        allow(AclOperation.WRITE, Resource.topic("failed"), false);
        assertThat(problem("jobs")).contains("lacks WRITE");

        assertThat(alter("alice", DeadLetterPrincipal.KEY, HOST + " User:admin"))
                .isEmpty();
        assertThat(problem("jobs")).contains("User:alice");
        assertThat(alter("admin", TOPIC_NAME, "failed")).isEmpty();
        assertThat(problem("jobs")).isEmpty();
    }

    @Test
    void ttlCannotBorrowAnotherPrincipalsDeadLetterTopic() {
        alter("admin", TOPIC_NAME, "failed");

        assertThat(alter("alice", "share.record.ttl.ms", "0")).contains("not allowed");
        assertThat(alter("alice", "share.retry.backoff.ms", "5")).isEmpty();
        assertThat(problem("jobs")).isEmpty();
    }

    @Test
    void onlySettingTheTopicReplacesThePrincipal() {
        allow(AclOperation.WRITE, Resource.topic("failed"), true);
        allow(AclOperation.READ, Resource.topic("jobs"), true);
        alter("alice", TOPIC_NAME, "failed");

        assertThat(alter("admin", "share.record.ttl.ms", "-1")).isEmpty();
        assertThat(problem("later")).contains("User:alice");
    }

    @Test
    void changeUnderAnotherPrincipalNeedsTheCoordinator() {
        allow(AclOperation.WRITE, Resource.topic("failed"), true);
        failLookups(ErrorCode.COORDINATOR_NOT_AVAILABLE);
        assertThat(alter("alice", TOPIC_NAME, "failed")).isEmpty();
        assertThat(alter("admin", TOPIC_NAME, "failed")).isEmpty();
        assertThat(alter("alice", "share.record.ttl.ms", "0")).contains("coordinator");

        failLookups(ErrorCode.GROUP_ID_NOT_FOUND);
        assertThat(alter("alice", "share.record.ttl.ms", "0")).isEmpty();
    }

    private void failLookups(ErrorCode code) {
        configs = new DeadLetterConfigs(
                authorizer,
                clock,
                () -> image,
                group -> CompletableFuture.failedFuture(
                        FlotillaError.notApplied(code, "").exception()));
    }

    private AlterConfigsRequest.Builder largeRequest(Deque<CompletableFuture<Set<String>>> lookups) {
        configs = new DeadLetterConfigs(authorizer, clock, () -> image, group -> {
            lookups.add(new CompletableFuture<>());
            return lookups.getLast();
        });
        allow(AclOperation.ALTER_CONFIGS, Resource.group("*"), true);
        allow(AclOperation.WRITE, Resource.topic("failed"), true);
        var request = AlterConfigsRequest.newBuilder();
        for (int i = 0; i < 250; i++) {
            var alteration = request.addAlterationsBuilder();
            alteration
                    .getResourceBuilder()
                    .setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP)
                    .setName("g" + i);
            alteration.addChangesBuilder().setKey(TOPIC_NAME).setValue("failed");
        }
        return request;
    }

    @Test
    void requestFailsWithoutFurtherLookupsAfterItsDeadline() {
        var lookups = new ArrayDeque<CompletableFuture<Set<String>>>();
        var request = largeRequest(lookups);
        var sources = configs.sources(request.build(), caller("alice").until(clock.nanos() + 1));

        clock.pass(1);
        List.copyOf(lookups).forEach(lookup -> lookup.complete(Set.of("jobs")));

        assertThat(lookups).hasSize(100);
        assertThat(sources).isCompletedExceptionally();
    }

    @Test
    void everyGroupOfALargeRequestIsCheckedWithBoundedLookups() {
        var lookups = new ArrayDeque<CompletableFuture<Set<String>>>();
        var request = largeRequest(lookups);
        var sources = configs.sources(request.build(), caller("alice"));
        while (!sources.isDone()) {
            assertThat(lookups).hasSizeBetween(1, 100);
            lookups.remove().complete(Set.of("jobs"));
        }

        for (var alteration : request.getAlterationsList()) {
            assertThat(configs.check(alteration, sources.join(), caller("alice")))
                    .hasValueSatisfying(error -> assertThat(error.message()).contains("READ on topic"));
        }
        allow(AclOperation.READ, Resource.topic("jobs"), true);
        assertThat(configs.check(request.getAlterations(249), sources.join(), caller("alice")))
                .isEmpty();
    }

    @Test
    void topicIsRetainedOnlyForReadableGroupsAndAQueueKeepsItsOwn() {
        topic("queue", "retention.share.groups", "queue");
        var checks = new RetainingGroupChecks(authorizer, () -> image);
        var alteration = ConfigAlteration.newBuilder();
        alteration
                .getResourceBuilder()
                .setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_TOPIC)
                .setName("queue");
        var change = alteration.addChangesBuilder().setKey("retention.share.groups");

        change.setValue("queue,audit");
        assertThat(checks.check(alteration.build(), caller("alice"))).isPresent();
        assertThat(checks.check(alteration.build(), caller("admin"))).isEmpty();
        change.setValue("audit");
        assertThat(checks.check(alteration.build(), caller("admin"))).isPresent();
    }

    @Test
    void groupThatWasConfiguredWithoutAclsKeepsWorking() {
        configs = configs(Authorizer.DISABLED);

        assertThat(alter("alice", TOPIC_NAME, "failed")).isEmpty();
        assertThat(problem("jobs")).isEmpty();
    }

    @Test
    void noPrincipalIsStoredBelowTheFeatureLevel() {
        image = image.withFeatureLevel(FeatureRange.QUEUES - 1);
        alter("admin", TOPIC_NAME, "failed");

        assertThat(image.groupOverrides(GROUP)).containsOnlyKeys(TOPIC_NAME);
    }

    @Test
    void topicIsRefusedOnlyIfItCanNeverWork() {
        topic("retries", "retention.share.groups", "retriers");
        image = Replay.one(image, new MetadataRecord.GroupConfigsSet("retriers", Map.of(TOPIC_NAME, "jobs")));

        assertThat(alter("admin", TOPIC_NAME, " jobs ")).contains("cycle");
        assertThat(alter("admin", TOPIC_NAME, "retries")).contains("cycle");
        assertThat(alter("admin", TOPIC_NAME, InternalTopics.KV)).contains("internal");
        assertThat(alter("admin", TOPIC_NAME, "misspelt")).isEmpty();
        assertThat(problem("jobs")).contains("'misspelt' must exist");
    }

    private DeadLetterConfigs configs(Authorizer acls) {
        return new DeadLetterConfigs(
                acls, clock, () -> image, group -> CompletableFuture.completedFuture(Set.of("jobs")));
    }

    private static CallContext caller(String user) {
        return new CallContext(Acl.USER + user, "", HOST, "client", Long.MAX_VALUE, "");
    }

    /** Returns the error, or an empty string. */
    private String alter(String user, String key, String value) {
        var caller = caller(user);
        var request = AlterConfigsRequest.newBuilder();
        var alteration = request.addAlterationsBuilder();
        alteration
                .getResourceBuilder()
                .setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP)
                .setName(GROUP);
        alteration.addChangesBuilder().setKey(key).setValue(value);
        var error = configs.check(
                alteration.build(), configs.sources(request.build(), caller).join(), caller);
        if (error.isPresent()) {
            return error.get().message();
        }
        Map<String, String> stored = new TreeMap<>(image.groupOverrides(GROUP));
        for (var change : configs.withPrincipal(alteration.build(), caller).getChangesList()) {
            stored.compute(change.getKey(), (name, old) -> change.hasValue() ? change.getValue() : null);
        }
        image = Replay.one(image, new MetadataRecord.GroupConfigsSet(GROUP, stored));
        return "";
    }

    private String problem(String source) {
        return new DeadLetterPolicy(authorizer, image, GROUP)
                .problem(List.of(source))
                .orElse("");
    }

    private void topic(String name, String key, String value) {
        var id = new TopicId(new UUID(1, image.topics().count()));
        image = Replay.one(image, new MetadataRecord.TopicCreated(name, id));
        image = Replay.one(image, new MetadataRecord.TopicConfigSet(id, key, Optional.of(value)));
    }

    private void allow(AclOperation operation, Resource resource, boolean present) {
        var pattern = new ResourcePattern(resource.type(), false, resource.name());
        image = Replay.one(
                image, new MetadataRecord.AclSet(new Acl(pattern, "User:alice", HOST, operation, true), present));
    }
}
