package io.flotilla.model.security;

import static io.flotilla.model.security.AclOperation.ALL;
import static io.flotilla.model.security.AclOperation.READ;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.flotilla.model.security.AclFilter.PatternType;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Filters select ACLs as Kafka's do. */
class AclFilterTest {
    private static final Acl LITERAL = onTopic(false, "orders");
    private static final Acl PREFIXED = onTopic(true, "orders");
    private static final Acl SHORTER = onTopic(true, "ord");
    private static final Acl WILDCARD = onTopic(false, "*");
    private static final List<Acl> ACLS = List.of(LITERAL, PREFIXED, SHORTER, WILDCARD, onTopic(false, "ord"));

    @Test
    void onlyPatternTypeMatchSelectsWildcardAndShorterPrefixAcls() {
        assertThat(select(PatternType.LITERAL)).containsExactly(LITERAL);
        assertThat(select(PatternType.PREFIXED)).containsExactly(PREFIXED);
        assertThat(select(PatternType.ANY)).containsExactly(LITERAL, PREFIXED);
        assertThat(select(PatternType.MATCH)).containsExactly(LITERAL, PREFIXED, SHORTER, WILDCARD);
    }

    @Test
    void theEmptyFilterSelectsAll() {
        assertThat(ACLS).allMatch(AclFilter.ANY::matches);
    }

    @Test
    void wildcardsInAFilterAreComparedAsText() {
        assertThat(List.of(
                        new Acl(new ResourcePattern(Resource.Type.GROUP, false, "orders"), "User:*", "*", ALL, true),
                        new Acl(LITERAL.pattern(), "User:a", "*", ALL, true),
                        new Acl(LITERAL.pattern(), "User:*", "192.0.2.1", ALL, true),
                        new Acl(LITERAL.pattern(), "User:*", "*", READ, true),
                        new Acl(LITERAL.pattern(), "User:*", "*", ALL, false)))
                .noneMatch(AclFilter.of(LITERAL)::matches);
    }

    @Test
    void onlyAFilterWithAllFieldsAndAnExactPatternTypeIsAnAcl() {
        assertThat(ACLS).allMatch(acl -> AclFilter.of(acl).toAcl().equals(acl));
        var match = new AclFilter(
                Optional.of(Resource.Type.TOPIC),
                PatternType.MATCH,
                "a",
                "User:a",
                "*",
                Optional.of(ALL),
                Optional.of(true));
        assertThatIllegalArgumentException().isThrownBy(match::toAcl);
        assertThatIllegalArgumentException().isThrownBy(AclFilter.ANY::toAcl);
    }

    @ParameterizedTest
    @CsvSource({
        "TOPIC, READ, *, false, false",
        "KEY, READ, 192.0.2.0/24, false, false",
        "TRANSACTIONAL_ID, WRITE, 192.0.2.1, false, true",
        "DELEGATION_TOKEN, DESCRIBE, *, true, true",
        "USER, DESCRIBE, *, true, true",
        "TOPIC, CREATE_TOKENS, *, true, true",
        "TOPIC, DESCRIBE_TOKENS, *, true, true",
        "TOPIC, TWO_PHASE_COMMIT, *, true, true"
    })
    void aFilterTellsWhatOlderNodesWouldReject(
            Resource.Type type, AclOperation operation, String host, boolean kafkaOnly, boolean needsParity) {
        var filter = AclFilter.of(new Acl(new ResourcePattern(type, false, "a"), "User:a", host, operation, true));

        assertThat(filter.isKafkaOnly()).isEqualTo(kafkaOnly);
        assertThat(filter.needsKafkaParity()).isEqualTo(needsParity);
        assertThat(filter.namesKeys()).isEqualTo(type == Resource.Type.KEY);
        assertThat(filter.namesHostRange()).isEqualTo(host.endsWith("/24"));
    }

    private static List<Acl> select(PatternType type) {
        var filter = new AclFilter(Optional.empty(), type, "orders", "", "", Optional.empty(), Optional.empty());
        return ACLS.stream().filter(filter::matches).toList();
    }

    private static Acl onTopic(boolean prefixed, String name) {
        return new Acl(new ResourcePattern(Resource.Type.TOPIC, prefixed, name), "User:*", "*", ALL, true);
    }
}
