package io.flotilla.mirror.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.mirror.compare.Findings;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.SecurityImage;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AclCopierTest {
    private final Findings findings = new Findings();

    @ParameterizedTest
    @CsvSource({
        "*, User:a, pay, User:a, true",
        "*, User:*, pay, User:a, true",
        "pay., User:a, pay.eu, User:*, true",
        "pay.eu, User:a, pay., Group:interns, true",
        "pay, User:a, *, User:a, true",
        "*, User:a, pay, User:b, false",
        "orders., User:a, pay., User:a, false"
    })
    void allowIsWithheldIfAMissingDenyRestrictsIt(
            String allowed, String user, String denied, String deniedUser, boolean withheld) {
        AclBinding allow = binding(allowed, user, AclPermissionType.ALLOW);
        AclBinding deny = binding(denied, deniedUser, AclPermissionType.DENY);
        List<Acl> added = new ArrayList<>(List.of(AclCopier.convert(allow)));

        AclCopier.withholdUnrestricted(added, List.of(allow, deny), SecurityImage.EMPTY, findings);

        assertThat(added).hasSize(withheld ? 0 : 1);
        assertThat(findings.list()).hasSize(withheld ? 1 : 0);
    }

    @ParameterizedTest
    @CsvSource({"WRITE, false", "DESCRIBE, true", "ALL, true"})
    void denyRestrictsOnlyTheOperationsThatAnAllowImplies(AclOperation denied, boolean withheld) {
        AclBinding read = binding("pay", "User:a", AclPermissionType.ALLOW);
        var deny =
                new AclBinding(read.pattern(), new AccessControlEntry("User:a", "*", denied, AclPermissionType.DENY));
        List<Acl> added = new ArrayList<>(List.of(AclCopier.convert(read)));

        AclCopier.withholdUnrestricted(added, List.of(read, deny), SecurityImage.EMPTY, findings);

        assertThat(added).hasSize(withheld ? 0 : 1);
    }

    @Test
    void hostRangeIsCopiedOnlyFromItsFeatureLevel() {
        var range = List.of(new AclBinding(
                binding("pay", "User:a", AclPermissionType.DENY).pattern(),
                new AccessControlEntry("User:a", "10.0.0.0/8", AclOperation.ALL, AclPermissionType.DENY)));

        assertThat(AclCopier.convertAll(range, 17, findings)).hasSize(1);
        assertThat(AclCopier.convertAll(range, 16, findings)).isEmpty();
        assertThat(findings.list()).hasSize(1);
    }

    @Test
    void allowIsCopiedWithOrAfterItsDeny() {
        var source = List.of(
                binding("*", "User:a", AclPermissionType.ALLOW), binding("pay", "User:a", AclPermissionType.DENY));
        List<Acl> added =
                new ArrayList<>(source.stream().map(AclCopier::convert).toList());

        AclCopier.withholdUnrestricted(added, source, SecurityImage.EMPTY, findings);
        assertThat(added).hasSize(2);

        SecurityImage withDeny = SecurityImage.EMPTY.withAcl(added.remove(1), true);
        AclCopier.withholdUnrestricted(added, source, withDeny, findings);
        assertThat(added).hasSize(1);
    }

    /** A name that ends with a dot is a prefix. */
    private static AclBinding binding(String topic, String principal, AclPermissionType permission) {
        PatternType type = topic.endsWith(".") ? PatternType.PREFIXED : PatternType.LITERAL;
        return new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, topic, type),
                new AccessControlEntry(principal, "*", AclOperation.READ, permission));
    }
}
