package io.flotilla.gateway.schema;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.cluster.ManualLoop;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.filter.RecordFilter;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicRestore;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import io.flotilla.proto.internal.v1.SchemaStoreRequest;
import io.flotilla.proto.internal.v1.SchemaStoreResponse;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import io.flotilla.schema.Schemas;
import io.flotilla.schema.api.SchemaFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The group "eu" has read "orders". Its first version, which is soft-deleted, has "cents", and its second "total". */
class FilterCheckerTest {
    private static final String HOST = "192.0.2.1";
    private static final CallContext ADMIN = new CallContext("User:admin", "", HOST, "CLIENT", Long.MAX_VALUE, "");
    private static final CallContext ALICE = new CallContext("User:alice", "", HOST, "CLIENT", Long.MAX_VALUE, "");

    private static final Subject ORDERS = Subject.newBuilder()
            .setName("orders-value")
            .addVersions(SchemaVersion.newBuilder().setVersion(1).setId(1).setDeleted(true))
            .addVersions(SchemaVersion.newBuilder().setVersion(2).setId(2))
            .build();

    private MetadataImage image = MetadataImage.EMPTY.withFeatureLevel(FeatureRange.BOUND_QUEUES);
    private CompletableFuture<Set<String>> topicsRead = CompletableFuture.completedFuture(Set.of("orders"));
    private boolean registryIsDown;
    private String otherSubject = "orders-key";

    private final ManualLoop loop = new ManualLoop();
    private final GatewayContext context = new GatewayContext(
            null,
            () -> image,
            () -> false,
            null,
            () -> false,
            null,
            null,
            null,
            null,
            null,
            List.of(loop),
            List.of(loop),
            new MemoryBudget(64 << 20, 10_000, loop),
            loop,
            () -> new UUID(0, 0));
    private final Authorizer authorizer = new Authorizer(
            new Authorizer.Settings(true, Set.of(ADMIN.principal()), false),
            () -> Optional.of(image),
            Authorizer.DISABLED.audit());
    private final FilterChecker checker = new FilterChecker(
            new SchemaResolver(new RegistryCalls(context, this::respond, authorizer, loop::execute)),
            group -> topicsRead);

    @Test
    void fieldOfASoftDeletedVersionIsValid() {
        assertThat(check("$value.cents = 5 OR $value.total = 5", ADMIN)).isEmpty();
    }

    @Test
    void topicWithRecordSubjectsMayHaveAnyField() {
        otherSubject = "orders-eu-shop.Paid";
        assertThat(check("$value.reason = 5", ADMIN)).isPresent();

        otherSubject = "orders-shop.Refunded";
        assertThat(check("$value.reason = 5", ADMIN)).isEmpty();
    }

    @Test
    void newVersionOfARecordSubjectMustKeepTheFiltersOfItsTopic() {
        var configs = Map.of("share.source.topic", "orders", "share.filter", "$value.total > 5");
        apply(new MetadataRecord.GroupConfigsSet("eu", configs));

        assertThat(conflictsOfARename(
                        ORDERS.toBuilder().setName("orders-shop.Order").build()))
                .hasSize(1);
        assertThat(conflictsOfARename(
                        ORDERS.toBuilder().setName("orders-eu-shop.Order").build()))
                .isEmpty();
    }

    @Test
    void topicWithoutASchemaMayHaveAnyField() {
        assertThat(check("$key.id = 5", ADMIN)).isEmpty();

        topicsRead = CompletableFuture.completedFuture(Set.of("orders", "texts"));
        assertThat(check("$value.totl = 5", ADMIN)).isEmpty();
    }

    @Test
    void fieldsAreNamedOnlyToACallerWhoMayDescribeTheSubject() {
        assertThat(check("$value.totl = 5", ALICE).orElseThrow().message()).doesNotContain("total", "orders");

        allowDescribing(Resource.topic("orders"));
        assertThat(check("$value.totl = 5", ALICE).orElseThrow().message()).endsWith("did you mean $value.total?");
    }

    @Test
    void restoreMaySetAnyFilter() {
        var id = new TopicId(new UUID(1, 1));
        apply(new MetadataRecord.TopicCreated("orders", id));
        apply(new MetadataRecord.TopicRestoreSet(id, TopicRestore.begun("c", id)));

        assertThat(check("$value.totl = 5", ADMIN)).isEmpty();
    }

    @Test
    void unreachableRegistryFailsTheChangeWithARetriableError() {
        registryIsDown = true;

        assertThat(check("$value.total = 5", ADMIN).orElseThrow().code().retriable())
                .isTrue();
    }

    @Test
    void unreachableGroupCoordinatorFailsTheChangeWithARetriableError() {
        topicsRead = unavailable();

        assertThat(check("$value.total = 5", ADMIN).orElseThrow().code().retriable())
                .isTrue();
    }

    @Test
    void brokenGroupIsNamedOnlyToACallerWhoMayDescribeIt() {
        apply(new MetadataRecord.GroupConfigsSet(
                "eu", Map.of("share.source.topic", "orders", "share.filter", "$value.total = 5")));
        assertThat(conflictsOfARename()).singleElement().asString().doesNotContain("'eu'");

        allowDescribing(Resource.group("eu"));
        assertThat(conflictsOfARename()).singleElement().asString().contains("share group 'eu'");
    }

    @Test
    void firstVersionIsRefusedForAMisspelledOrMistypedField() {
        assertThat(conflictsOfAFirstVersion("refunds", "$value.centz > 1"))
                .singleElement()
                .asString()
                .contains("share group 'eu'", "did you mean $value.cents?");
        assertThat(conflictsOfAFirstVersion("refunds", "$value.cents = 'eu'"))
                .singleElement()
                .asString()
                .contains("$value.cents is a number");
        assertThat(conflictsOfAFirstVersion("refunds", "$value.cents.net = 1")).hasSize(1);
    }

    @Test
    void firstVersionMayLackAFieldThatALaterOneCanAdd() {
        assertThat(conflictsOfAFirstVersion("refunds", "$value.cents > 1 OR $value.region = 'eu'"))
                .isEmpty();
    }

    @Test
    void firstVersionIsRefusedOnlyIfTheFilterFitsNoOtherTopicOfTheGroup() {
        apply(new MetadataRecord.TopicCreated("refunds", new TopicId(new UUID(1, 1))));
        assertThat(conflictsOfAFirstVersion("", "$value.centz > 1")).isEmpty();

        topicsRead = CompletableFuture.completedFuture(Set.of("orders", "refunds"));
        assertThat(conflictsOfAFirstVersion("", "$value.centz > 1")).hasSize(1);

        topicsRead = CompletableFuture.completedFuture(Set.of("texts", "refunds"));
        assertThat(conflictsOfAFirstVersion("", "$value.centz > 1")).isEmpty();
    }

    private List<String> conflictsOfAFirstVersion(String source, String filter) {
        apply(new MetadataRecord.GroupConfigsSet("eu", Map.of("share.source.topic", source, "share.filter", filter)));
        var result = checker.conflicts(
                Subject.newBuilder().setName("refunds-value").build(),
                Schemas.parse(SchemaFormat.AVRO, schema("cents"), List.of()),
                ADMIN);
        loop.pass(1);
        return result.resultNow();
    }

    private Optional<FlotillaError> check(String filter, CallContext caller) {
        var result = checker.check("eu", "", RecordFilter.parse(filter), caller);
        loop.pass(15_000);
        return result.resultNow();
    }

    private List<String> conflictsOfARename() {
        return conflictsOfARename(ORDERS);
    }

    private List<String> conflictsOfARename(Subject subject) {
        var result = checker.conflicts(subject, Schemas.parse(SchemaFormat.AVRO, schema("amount"), List.of()), ALICE);
        loop.pass(1);
        return result.resultNow();
    }

    private void allowDescribing(Resource resource) {
        var pattern = new ResourcePattern(resource.type(), false, resource.name());
        apply(new MetadataRecord.AclSet(new Acl(pattern, ALICE.principal(), HOST, AclOperation.DESCRIBE, true), true));
    }

    private void apply(MetadataRecord record) {
        image = Replay.one(image, record);
    }

    private CompletableFuture<SchemaStoreResponse> respond(SchemaStoreRequest.Builder request) {
        var response = SchemaStoreResponse.newBuilder();
        if (registryIsDown) {
            return unavailable();
        } else if (request.hasGet()) {
            int id = request.getGet().getId();
            response.getGetBuilder()
                    .getSchemaBuilder()
                    .setId(id)
                    .getSchemaBuilder()
                    .setText(schema(id == 1 ? "cents" : "total"));
        } else if (request.hasList()) {
            response.getListBuilder()
                    .addSubjects(ORDERS)
                    .addSubjects(ORDERS.toBuilder().setName(otherSubject));
        } else if (request.getRead().getSubject().equals(ORDERS.getName())) {
            response.getReadBuilder().getDescriptionBuilder().setSubject(ORDERS);
        }
        return CompletableFuture.completedFuture(response.build());
    }

    private static String schema(String field) {
        return """
                {"type":"record","name":"Order","fields":[{"name":"%s","type":"long"}]}""".formatted(field);
    }

    private static <T> CompletableFuture<T> unavailable() {
        return CompletableFuture.failedFuture(FlotillaError.notApplied(ErrorCode.COORDINATOR_NOT_AVAILABLE, "no leader")
                .exception());
    }
}
