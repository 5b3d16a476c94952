package io.flotilla.model.security;

import static io.flotilla.model.security.AclOperation.READ;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.EnumSet;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An ACL covers the hosts and implies the operations that it does in Kafka. */
class AclTest {
    private static final ResourcePattern ORDERS = new ResourcePattern(Resource.Type.TOPIC, false, "orders");

    @ParameterizedTest
    @CsvSource({
        "READ, READ DESCRIBE",
        "WRITE, WRITE DESCRIBE",
        "DELETE, DELETE DESCRIBE",
        "ALTER, ALTER DESCRIBE",
        "ALTER_CONFIGS, ALTER_CONFIGS DESCRIBE_CONFIGS",
        "CREATE, CREATE",
        "DESCRIBE, DESCRIBE",
        "DESCRIBE_CONFIGS, DESCRIBE_CONFIGS",
        "CLUSTER_ACTION, CLUSTER_ACTION",
        "IDEMPOTENT_WRITE, IDEMPOTENT_WRITE"
    })
    void allowingAnOperationImpliesOthersButDenyingItDoesNot(AclOperation operation, String allowed) {
        var all = EnumSet.allOf(AclOperation.class);

        assertThat(all.stream().filter(operation::allows).map(AclOperation::name))
                .containsExactlyInAnyOrder(allowed.split(" "));
        assertThat(all).filteredOn(operation::denies).containsExactly(operation);
        assertThat(all).allMatch(AclOperation.ALL::allows).allMatch(AclOperation.ALL::denies);
    }

    @ParameterizedTest
    @CsvSource({
        "*, 192.0.2.1, true",
        "192.0.2.1, 192.0.2.1, true",
        "192.0.2.1, 192.0.2.10, false",
        "192.0.2.0/24, 192.0.2.10, true",
        "192.0.2.0/24, 192.0.3.10, false",
        "192.0.2.0/24, '', false"
    })
    void aHostIsAnAddressARangeOrAll(String host, String client, boolean covered) {
        assertThat(new Acl(ORDERS, "User:a", host, READ, true).coversHost(client))
                .isEqualTo(covered);
    }

    /**
     * Stored and mirrored ACLs can have these hosts. Such an ALLOW has never granted anything, and must not begin to.
     */
    @ParameterizedTest
    @CsvSource({
        "0:0:0:0:0:ffff:c000:201, 192.0.2.1, true",
        "0:0:0:0:0:ffff:c000:201, 192.0.2.2, false",
        "fe80:0:0:0:0:0:0:1, fe80:0:0:0:0:0:0:1%2, true",
        "fe80:0:0:0:0:0:0:1, fe80:0:0:0:0:0:0:2%2, false",
        "fe80:0:0:0:0:0:0:1, '', false",
        "192.0.2.256, '', false"
    })
    void onlyADenyCoversAnotherSpellingOfItsAddress(String host, String client, boolean denied) {
        assertThat(new Acl(ORDERS, "User:a", host, READ, false).coversHost(client))
                .isEqualTo(denied);
        assertThat(new Acl(ORDERS, "User:a", host, READ, true).coversHost(client))
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "TOPIC, '', User:a, *, resource name",
        "CLUSTER, other, User:a, *, kafka-cluster",
        "TOPIC, a, alice, *, User:NAME",
        "TOPIC, a, User:, *, User:NAME",
        "TOPIC, a, User:a\tb, *, control character",
        "TOPIC, a, User:a, '', 0 characters",
        "TOPIC, a, User:a, example.com, IPv4 address",
        "TOPIC, a, User:a, ::1, all eight groups"
    })
    void anAclThatCouldNeverMatchIsRejected(
            Resource.Type type, String name, String principal, String host, String why) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new Acl(new ResourcePattern(type, false, name), principal, host, READ, true))
                .withMessageContaining(why);
    }

    @Test
    void aSortedSetKeepsAclsThatDifferInOneField() {
        List<Acl> acls = List.of(
                new Acl(ORDERS, "User:a", "*", READ, true),
                new Acl(ORDERS, "User:a", "*", READ, false),
                new Acl(ORDERS, "User:a", "*", AclOperation.WRITE, true),
                new Acl(ORDERS, "User:a", "192.0.2.1", READ, true),
                new Acl(ORDERS, "User:b", "*", READ, true),
                new Acl(new ResourcePattern(Resource.Type.TOPIC, true, "orders"), "User:a", "*", READ, true),
                new Acl(new ResourcePattern(Resource.Type.TOPIC, false, "other"), "User:a", "*", READ, true),
                new Acl(new ResourcePattern(Resource.Type.GROUP, false, "orders"), "User:a", "*", READ, true));

        assertThat(new TreeSet<>(acls)).hasSameSizeAs(acls);
    }

    @Test
    void theSubjectsOfAKeyAndAValueBelongToTheirTopic() {
        assertThat(Stream.of("a-b-key", "a-b-value", "a-b").map(Resource::subject))
                .containsOnly(Resource.topic("a-b"));
    }
}
