package io.flotilla.broker.coordinator.group.core;

import static io.flotilla.broker.coordinator.group.core.GroupFixture.matching;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.names;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.rejection;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.flotilla.broker.coordinator.group.core.classic.ClassicSettings;
import io.flotilla.broker.coordinator.group.core.request.JoinParams;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.broker.coordinator.group.core.request.Subscription;
import io.flotilla.broker.coordinator.group.core.request.TopicPartitions;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GroupRequestValidationTest {
    private final GroupFixture group = GroupFixture.create();

    @Test
    void groupIdMustHave1To1024Bytes() {
        assertThat(joinError("", "a", names("orders"), "", 0).code()).isEqualTo(ErrorCode.INVALID_GROUP_ID);
        assertThat(joinError("g".repeat(1_025), "a", names("orders"), "", 0).message())
                .contains("1025 bytes");
        assertThat(rejection(group.core().fetchOffsets("ü".repeat(513), List.of()))
                        .code())
                .isEqualTo(ErrorCode.INVALID_GROUP_ID);
    }

    @Test
    void memberIdMustHave1To32767Bytes() {
        assertThat(joinError("g", "", names("orders"), "", 0).code()).isEqualTo(ErrorCode.INVALID_REQUEST);
        assertThat(joinError("g", "m".repeat(32_768), names("orders"), "", 0).message())
                .contains("32768 bytes");
    }

    @Test
    void invalidRegexErrorQuotesThePatternAndTheSyntaxError() {
        FlotillaError error = joinError("g", "a", matching("orders(-"), "", 0);
        assertThat(error.code()).isEqualTo(ErrorCode.INVALID_REGULAR_EXPRESSION);
        assertThat(error.message()).contains("'orders(-'").contains("missing closing )");
    }

    @Test
    void regexThatWouldExhaustTheHeapIsRejected() {
        String bomb = "((((a{1000}){1000}){1000}){1000})";
        assertThat(joinError("g", "a", matching(bomb), "", 0).message())
                .contains(bomb)
                .contains("10000 elements");
        assertThat(joinError("g", "a", matching("(?:[]a]{99,}\\pL{2}){999}"), "", 0)
                        .code())
                .isEqualTo(ErrorCode.INVALID_REGULAR_EXPRESSION);
        assertThat(joinError("g", "a", matching("a".repeat(8_193)), "", 0).message())
                .contains("8193 bytes");
        group.subscribes(
                        "m",
                        group.joins("m", "orders"),
                        matching("[a-z0-9]{8}(-[[:alnum:]]{4}){3}-\\w{12}|ord{1,2}ers{1}"))
                .settle();
        assertThat(group.described().members().get(0).target()).hasSize(1);
    }

    @Test
    void regexThatWouldOverflowTheStackIsRejected() {
        for (String regex : List.of(
                "(a?){1000}(a?){1000}",
                "^".repeat(8_000),
                "\\B{1000}".repeat(8),
                "(".repeat(4_000) + ")".repeat(4_000))) {
            assertThat(joinError("g", "a", matching(regex), "", 0).message()).contains("10000 elements");
        }

        long stream = group.joins("m", "bills");
        for (String regex : List.of("^".repeat(1_990), "()".repeat(660), "(a|".repeat(400) + ")*".repeat(400))) {
            group.subscribes("m", stream, matching(regex + "|orders")).settle();
            assertThat(group.described().members().get(0).target())
                    .extracting(TopicPartitions::topic)
                    .containsExactly("orders");
        }
    }

    @Test
    void subscriptionTooLargeForOneRecordIsRejected() {
        String[] topics =
                IntStream.range(0, 5_000).mapToObj(i -> i + "t".repeat(240)).toArray(String[]::new);

        assertThat(joinError("g", "a", names(topics), "", 0).message()).contains("at most 1048576");
    }

    @Test
    void emptySubscriptionOrInvalidTopicNameIsRejected() {
        assertThat(joinError("g", "a", names(), "", 0).code()).isEqualTo(ErrorCode.INVALID_REQUEST);
        assertThat(joinError("g", "a", names("or/ders"), "", 0).code()).isEqualTo(ErrorCode.INVALID_TOPIC_EXCEPTION);
    }

    @Test
    void sessionTimeoutOutsideTheBrokersRangeIsRejected() {
        assertThat(joinError("g", "a", names("orders"), "", 5_999).code()).isEqualTo(ErrorCode.INVALID_SESSION_TIMEOUT);
        assertThat(joinError("g", "a", names("orders"), "", 60_001).message()).contains("6000 to 60000 ms");
    }

    @Test
    void unknownAssignorErrorListsTheSupportedAssignors() {
        FlotillaError error = joinError("g", "a", names("orders"), "best", 0);
        assertThat(error.code()).isEqualTo(ErrorCode.UNSUPPORTED_ASSIGNOR);
        assertThat(error.message()).contains("uniform, range");
    }

    @Test
    void fullGroupRejectsNewMembersButAcceptsRejoins() {
        for (int member = 0; member < 5; member++) {
            group.joins("m" + member, "orders");
        }
        assertThat(rejection(group.core().join(group.joinParams("m5", 0, "orders"), group.now()))
                        .code())
                .isEqualTo(ErrorCode.GROUP_MAX_SIZE_REACHED);
        group.joins("m4", "orders");
    }

    @Test
    void optionalIdsMustNotBeEmptyAndTheEpochNotNegative() {
        assertThat(Stream.of(
                                GroupFixture.asInstance(group.joinParams("a", 0, "orders"), ""),
                                GroupFixture.preferring(group.joinParams("a", 0, "orders"), "", Optional.of("")),
                                group.joinParams("a", -1, "orders"))
                        .map(join -> GroupFixture.code(group.core().join(join, group.now()))))
                .containsOnly("INVALID_REQUEST");
    }

    @Test
    void valuesAtTheLimitsAreAccepted() {
        for (int timeoutMs : new int[] {6_000, 60_000}) {
            var join = new JoinParams(
                    "g".repeat(1_024),
                    "m".repeat(32_767),
                    0,
                    Optional.empty(),
                    Optional.empty(),
                    names("orders"),
                    "",
                    timeoutMs,
                    0,
                    List.of(),
                    new JoinParams.Peer(1, "", ""));
            assertThat(GroupFixture.accepted(group.core().join(join, group.now()))
                            .sessionTimeoutMs())
                    .isEqualTo(timeoutMs);
        }
        assertThat(GroupRequestValidation.offsetCount(10_000)).isEmpty();
        assertThat(GroupRequestValidation.regex("a".repeat(8_192))).isEmpty();
    }

    @Test
    void onlyKafkaClientsCommitUnderTheEmptyGroupId() {
        var offsets = List.of(GroupFixture.offset("orders", 0, 1));

        assertThat(GroupFixture.code(group.core().commit(new OffsetCommit("", "", 0, offsets), group.now())))
                .isEqualTo("INVALID_GROUP_ID");
        assertThat(GroupFixture.codes(
                        group.core().commit(OffsetCommit.ofKafka("", "", Optional.empty(), -1, offsets), group.now())))
                .containsExactly("");
    }

    @Test
    void resetAndCopyNeedAnOffset() {
        assertThat(GroupFixture.code(group.core().reset("g", List.of(), group.now())))
                .isEqualTo("INVALID_REQUEST");
        assertThat(GroupFixture.code(group.core().copy("g", List.of(), group.now())))
                .isEqualTo("INVALID_REQUEST");
    }

    @ParameterizedTest
    @CsvSource({
        "2, 2, 2, 1, 0, 1, 0, 1, 1,",
        "2, 0, 2, 1, 0, 1, 0, 1, 1, session timeout range",
        "2, 3, 4, 1, 0, 1, 0, 1, 1, outside its range",
        "2, 2, 2, 0, 0, 1, 0, 1, 1, heartbeat interval",
        "2, 2, 2, 2, 0, 1, 0, 1, 1, heartbeat interval",
        "2, 2, 2, 1, -1, 1, 0, 1, 1, initial rebalance delay",
        "2, 2, 2, 1, 0, 0, 0, 1, 1, members",
        "2, 2, 2, 1, 0, 1, -1, 1, 1, offset metadata",
        "2, 2, 2, 1, 0, 1, 0, 0, 1, offsets retention",
        "2, 2, 2, 1, 0, 1, 0, 1, 0, offsets retention"
    })
    void settingsOutsideTheirRangesAreRejected(
            int sessionMs,
            int minMs,
            int maxMs,
            int heartbeatMs,
            int delayMs,
            int members,
            int metadata,
            long retentionMs,
            long checkMs,
            String defect) {
        var settings = assertThatCode(() -> new GroupSettings(
                sessionMs,
                sessionMs,
                minMs,
                maxMs,
                heartbeatMs,
                delayMs,
                members,
                metadata,
                retentionMs,
                checkMs,
                ClassicSettings.DEFAULTS));

        if (defect == null) {
            settings.doesNotThrowAnyException();
        } else {
            settings.hasMessageContaining(defect);
        }
    }

    private FlotillaError joinError(
            String groupId, String member, Subscription subscription, String assignor, int sessionTimeoutMs) {
        var decision = group.core()
                .join(
                        new JoinParams(
                                groupId,
                                member,
                                0,
                                Optional.empty(),
                                Optional.empty(),
                                subscription,
                                assignor,
                                sessionTimeoutMs,
                                0,
                                List.of(),
                                new JoinParams.Peer(1, "", "")),
                        group.now());
        assertThat(decision.records()).isEmpty();
        assertThat(rejection(decision).outcome()).isEqualTo(Outcome.NOT_APPLIED);
        return rejection(decision);
    }
}
