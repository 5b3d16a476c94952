package io.flotilla.quorum.command.admin;

import static io.flotilla.model.security.AclOperation.READ;
import static io.flotilla.model.security.QuotaKey.Type.MAX_CONNECTIONS;
import static io.flotilla.model.security.ScramMechanism.SCRAM_SHA_256;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.delta.MetadataRecord.ScramCredentialSet;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclFilter;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import io.flotilla.model.security.ScramUser;
import io.flotilla.model.security.SecurityImage;
import io.flotilla.model.wire.SecurityMessages;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.ScramCredentialRecord;
import io.flotilla.proto.internal.v1.SecurityOperation;
import io.flotilla.proto.v1.ClientQuota;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import io.flotilla.quorum.command.decision.Draft;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** ACL, credential and quota changes are atomic, idempotent and bounded. */
class AlterSecurityTest {
    private final TestCluster cluster = TestCluster.atLevel(7, 1);

    @Test
    void mirrorDeletesOnlyItsOwnCopies() {
        TestCluster current = TestCluster.atLevel(FeatureRange.MIRRORS, 1);
        var acls = Operations.createAcls(0, 3).getCreateAclsList();
        current.accepted(command(SecurityOperation.newBuilder().addCreateAcls(acls.get(0))));
        current.accepted(command(Operations.createAcls(0, 3).setCopiedFrom("old")));
        current.accepted(command(SecurityOperation.newBuilder().addCreateAcls(acls.get(1))));

        current.accepted(
                command(SecurityOperation.newBuilder().addAllDeleteFilters(acls).setCopiedFrom("old")));

        assertThat(current.image().security().acls().stream().map(SecurityMessages::toMessage))
                .containsExactly(acls.get(0), acls.get(1));
        assertThat(current.image().security().copiedAcls()).isEmpty();
    }

    /** Old logs hold such ACLs, and a mirror copies its source's. */
    @Test
    void aclThatCanNeverMatchIsStillStoredAndDeleted() {
        var acl = new Acl(new ResourcePattern(Resource.Type.TOPIC, false, "a"), "User:a", "999.1.1.1", READ, false);
        var message = SecurityMessages.toMessage(acl);

        cluster.accepted(command(SecurityOperation.newBuilder().addCreateAcls(message)));
        assertThat(cluster.image().security().acls().stream()).containsExactly(acl);

        cluster.accepted(command(SecurityOperation.newBuilder().addDeleteFilters(message)));
        assertThat(cluster.image().security().acls().stream()).isEmpty();
    }

    /** A client that does not know a resource type must not delete its ACLs with a filter for any type. */
    @ParameterizedTest
    @CsvSource({
        "12, , false, false, TOPIC TRANSACTIONAL_ID",
        "12, , true, false, TOPIC",
        "12, , true, true, TOPIC KEY",
        "12, KEY, true, false, KEY",
        "12, TRANSACTIONAL_ID, true, true, TRANSACTIONAL_ID",
        "10, , true, false, TOPIC",
        "9, , true, false, TOPIC TRANSACTIONAL_ID"
    })
    void filterDeletesOnlyTheResourceTypesThatItsSenderKnows(
            int level, Resource.@Nullable Type type, boolean keepTransactionalIds, boolean deleteKeys, String deleted) {
        TestCluster at = TestCluster.atLevel(level, 1);
        for (var each : List.of(Resource.Type.TOPIC, Resource.Type.TRANSACTIONAL_ID, Resource.Type.KEY)) {
            var acl = new Acl(new ResourcePattern(each, false, "a"), "User:a", "*", READ, true);
            var create = SecurityOperation.newBuilder().addCreateAcls(SecurityMessages.toMessage(acl));
            assertThat(at.run(command(create)).hasError())
                    .isEqualTo(each == Resource.Type.KEY && level < FeatureRange.KV);
        }
        var filter = new AclFilter(
                Optional.ofNullable(type), AclFilter.PatternType.ANY, "", "", "", Optional.empty(), Optional.empty());

        var result = at.accepted(command(SecurityOperation.newBuilder()
                .addDeleteFilters(SecurityMessages.toMessage(filter))
                .setKeepTransactionalIdAcls(keepTransactionalIds)
                .setDeleteKeyAcls(deleteKeys)));

        assertThat(result.getAdminister().getAlterSecurity().getDeletedAclsList())
                .map(acl -> SecurityMessages.acl(acl).pattern().type().name())
                .containsExactlyInAnyOrder(deleted.split(" "));
    }

    @Test
    void credentialIsStoredAndDeleted() {
        cluster.accepted(command(credential("alice", true)));
        assertThat(cluster.image().security().credentials()).containsOnlyKeys(new ScramUser("alice", SCRAM_SHA_256));

        cluster.accepted(command(credential("alice", false)));
        assertThat(cluster.image().security().credentials()).isEmpty();
    }

    @Test
    void securityChangesNeedFeatureLevelSeven() {
        TestCluster.atLevel(6, 1).refused(ErrorCode.UNSUPPORTED_VERSION, command(Operations.createAcls(0, 1)));
    }

    @Test
    void entriesThatOlderVotersRejectNeedTheirFeatureLevel() {
        var transactional =
                new Acl(new ResourcePattern(Resource.Type.TRANSACTIONAL_ID, false, "tx"), "User:a", "*", READ, true);
        var user = new Acl(new ResourcePattern(Resource.Type.USER, false, "User:b"), "User:a", "*", READ, true);
        var twoPhase = new Acl(
                new ResourcePattern(Resource.Type.TOPIC, false, "t"),
                "User:a",
                "*",
                AclOperation.TWO_PHASE_COMMIT,
                true);
        var colon = ScramCredentialRecord.newBuilder().setUser("team:a").setMechanism("SCRAM-SHA-256");

        for (var operation : List.of(
                SecurityOperation.newBuilder().addCreateAcls(SecurityMessages.toMessage(transactional)),
                SecurityOperation.newBuilder().addDeleteFilters(SecurityMessages.toMessage(transactional)),
                SecurityOperation.newBuilder().addCreateAcls(SecurityMessages.toMessage(user)),
                SecurityOperation.newBuilder().addCreateAcls(SecurityMessages.toMessage(twoPhase)),
                SecurityOperation.newBuilder().addDeleteFilters(SecurityMessages.toMessage(twoPhase)),
                SecurityOperation.newBuilder().addCredentials(colon))) {
            cluster.refused(ErrorCode.INVALID_REQUEST, command(operation));
            TestCluster.atLevel(FeatureRange.KAFKA_PARITY, 1).accepted(command(operation));
        }
    }

    @Test
    void hostRangesAndTheQuotasThatVersionOneRejectsNeedFeatureLevelSeventeen() {
        var range = new Acl(new ResourcePattern(Resource.Type.TOPIC, false, "t"), "User:a", "10.0.0.0/8", READ, true);
        List<SecurityOperation.Builder> operations = new ArrayList<>();
        operations.add(SecurityOperation.newBuilder().addCreateAcls(SecurityMessages.toMessage(range)));
        for (QuotaKey key : List.of(
                new QuotaKey("a", "", QuotaKey.Type.REQUEST_PERCENTAGE),
                new QuotaKey("", "a", QuotaKey.Type.CONTROLLER_MUTATION_RATE),
                new QuotaKey(QuotaKey.NAMED_DEFAULT, "", MAX_CONNECTIONS),
                QuotaKey.ofIp("192.0.2.1"))) {
            operations.add(SecurityOperation.newBuilder().addQuotas(SecurityMessages.toMessage(key, Optional.of(1))));
        }

        for (var operation : operations) {
            TestCluster.atLevel(16, 1).refused(ErrorCode.INVALID_REQUEST, command(operation));
            TestCluster.atLevel(17, 1).accepted(command(operation));
        }
    }

    @Test
    void fieldsThatOlderVotersIgnoreChangeNoDecisionBelowFeatureLevelSeventeen() {
        var quota =
                ClientQuota.newBuilder().setUser("a").setKey("max_connections").setValue(1);
        var operation = SecurityOperation.newBuilder()
                .addQuotas(quota.setIp("192.0.2.1").setFractionalValue(0.5));

        cluster.accepted(command(operation));

        assertThat(cluster.image().security().quotas()).containsOnlyKeys(new QuotaKey("a", "", MAX_CONNECTIONS));
        TestCluster.atLevel(17, 1).refused(ErrorCode.INVALID_REQUEST, command(operation));
    }

    @Test
    void oneInvalidEntryRejectsTheWholeRequest() {
        var zero = ClientQuota.newBuilder()
                .setUser("alice")
                .setKey("max_connections")
                .setValue(0);

        cluster.refused(
                ErrorCode.INVALID_REQUEST, command(Operations.createAcls(0, 1).addQuotas(zero)));

        assertThat(cluster.image().security()).isEqualTo(SecurityImage.EMPTY);
    }

    @Test
    void aRetryReturnsTheFirstResultAndDeletesNothingNew() {
        cluster.accepted(command(Operations.createAcls(0, 1)));
        var deletion = AdministrativeOperation.newBuilder()
                .setRequestId(TestCluster.requestId(77))
                .setAlterSecurity(deletingAll());
        var first = Operations.run(cluster, deletion);
        cluster.accepted(command(Operations.createAcls(1, 2)));

        assertThat(cluster.accepted(Operations.command(deletion)).getAdminister())
                .isEqualTo(first);
        assertThat(first.getAlterSecurity().getDeletedAclsList())
                .containsExactly(SecurityMessages.toMessage(Operations.acl(0)));
        assertThat(cluster.image().security().acls().stream()).containsExactly(Operations.acl(1));
    }

    @Test
    void aRetryOfTheLargestCachedDeletionDeletesNothingNew() {
        cluster.accepted(command(Operations.createAcls(0, 1_000)));
        var deletion = AdministrativeOperation.newBuilder()
                .setRequestId(TestCluster.requestId(1))
                .setAlterSecurity(deletingAll());
        Operations.run(cluster, deletion);
        cluster.accepted(command(Operations.createAcls(0, 1)));

        cluster.accepted(Operations.command(deletion));

        assertThat(cluster.image().security().acls().size()).isOne();
    }

    @Test
    void aRequestHasAtMostAThousandEntries() {
        cluster.refused(ErrorCode.INVALID_REQUEST, command(Operations.createAcls(0, 1_001)));
        cluster.accepted(command(Operations.createAcls(0, 1_000)));
        var quota = SecurityMessages.toMessage(new QuotaKey("a", "", MAX_CONNECTIONS), Optional.of(1));
        cluster.refused(
                ErrorCode.INVALID_REQUEST,
                command(Operations.createAcls(0, 999)
                        .addQuotas(quota)
                        .mergeFrom(credential("a", true).build())));
    }

    @Test
    void aClusterAtItsLimitAcceptsNoFurtherQuota() {
        SecurityImage full = SecurityImage.EMPTY;
        for (int user = 0; user < AlterSecurity.QUOTAS_MAX; user++) {
            full = full.withQuota(new QuotaKey("u" + user, "", MAX_CONNECTIONS), Optional.of(1L));
        }
        var draft = new Draft(cluster.image().withSecurity(full));
        var quota = ClientQuota.newBuilder()
                .setUser("alice")
                .setKey("max_connections")
                .setValue(1);

        AlterSecurity.decide(draft, credential("alice", true).build());
        assertThatThrownBy(() -> AlterSecurity.decide(
                        draft, SecurityOperation.newBuilder().addQuotas(quota).build()))
                .hasMessageContaining("30001 quotas, over the limit");
    }

    private static SecurityOperation.Builder credential(String user, boolean present) {
        var keys = Optional.of(SCRAM_SHA_256.credential(new byte[8], new byte[32], 4096));
        var set = new ScramCredentialSet(new ScramUser(user, SCRAM_SHA_256), keys.filter(any -> present));
        return SecurityOperation.newBuilder().addCredentials(SecurityMessages.toMessage(set));
    }

    private static SecurityOperation.Builder deletingAll() {
        return SecurityOperation.newBuilder().addDeleteFilters(SecurityMessages.toMessage(AclFilter.ANY));
    }

    private static Command.Builder command(SecurityOperation.Builder operation) {
        return Operations.command(AdministrativeOperation.newBuilder().setAlterSecurity(operation));
    }
}
