package io.flotilla.broker.coordinator.group.core;

import static io.flotilla.broker.coordinator.group.core.GroupFixture.GROUP;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.accepted;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.code;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.codes;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.offset;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.partitions;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.rejection;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.flotilla.broker.coordinator.group.core.Decision.Accepted;
import io.flotilla.broker.coordinator.group.core.request.FetchedOffset;
import io.flotilla.broker.coordinator.group.core.request.GroupOffsets;
import io.flotilla.broker.coordinator.group.core.request.GroupState;
import io.flotilla.broker.coordinator.group.core.request.ListedGroup;
import io.flotilla.broker.coordinator.group.core.request.NamedTopic;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.broker.coordinator.group.core.request.TransactionRef;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.proto.internal.v1.CopiedOffset;
import io.flotilla.proto.internal.v1.SavedOffset;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CommittedOffsetsTest {
    private static final long WEEK_MS = TimeUnit.DAYS.toMillis(7);

    private final GroupFixture group = GroupFixture.create();

    @Test
    void committedOffsetIsFetchedUnchangedBeforeAndAfterFailover() {
        long a = joined();
        group.commits("a", group.epoch(a), offset("orders", 1, 42));
        FetchedOffset fetched = fetched().get(0);
        assertThat(fetched)
                .isEqualTo(new FetchedOffset(
                        "orders",
                        group.topics.id("orders"),
                        1,
                        42,
                        OptionalInt.of(4),
                        "mark",
                        group.now().wallMs(),
                        false));
        group.failOver();
        assertThat(fetched()).containsExactly(fetched);
    }

    @Test
    void commitWithWrongEpochOrUnknownMemberIsRejected() {
        long a = joined();
        int epoch = group.epoch(a);
        assertThat(rejected("a", epoch - 1)).isEqualTo(ErrorCode.STALE_MEMBER_EPOCH);
        assertThat(rejected("a", epoch + 1)).isEqualTo(ErrorCode.FENCED_MEMBER_EPOCH);
        assertThat(rejected("b", epoch)).isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
        assertThat(rejected("", 0)).isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
    }

    @Test
    void lateCommitDoesNotOverwriteTheNextOwnersOffset() {
        long a = joined();
        long b = group.joins("b", "orders");
        group.settle().reports("a", a);
        assertThat(group.assigned(b)).isEqualTo("orders[2]");
        group.commits("b", group.epoch(b), offset("orders", 2, 9));
        var late = group.commits("a", group.epoch(a), offset("orders", 2, 5), offset("orders", 0, 6));
        assertThat(codes(late)).containsExactly("STALE_MEMBER_EPOCH", "");
        assertThat(group.committed("orders", 2)).isEqualTo(9);
        assertThat(group.committed("orders", 0)).isEqualTo(6);
    }

    @Test
    void invalidEntriesAreRejectedIndividually() {
        var decision = group.commits(
                "",
                0,
                offset("orders", 0, 1),
                offset("orders", 3, 1),
                offset("nothing", 0, 1),
                offset("orders", 1, -1),
                new OffsetCommit.Entry(
                        new NamedTopic("orders", Optional.of(new TopicId(new UUID(1, 1)))),
                        0,
                        OptionalLong.of(1),
                        OptionalInt.empty(),
                        ""),
                new OffsetCommit.Entry(
                        new NamedTopic("orders", Optional.empty()),
                        0,
                        OptionalLong.of(1),
                        OptionalInt.empty(),
                        "m".repeat(4_097)));
        assertThat(codes(decision))
                .containsExactly(
                        "",
                        "UNKNOWN_TOPIC_OR_PARTITION",
                        "UNKNOWN_TOPIC_OR_PARTITION",
                        "INVALID_REQUEST",
                        "UNKNOWN_TOPIC_ID",
                        "OFFSET_METADATA_TOO_LARGE");
        assertThat(decision.records()).hasSize(2); // the partition counts and one offset
    }

    @Test
    void negativeOffsetIsVisibleOnlyToKafkaClients() {
        group.topics.atFeatureLevel(FeatureRange.KAFKA_PARITY);
        group.topicsChanged().commitsAsKafka("", -1, offset("orders", 0, 5));

        assertThat(codes(group.commitsAsKafka("", -1, offset("orders", 0, -2)))).containsExactly("");
        group.failOver();

        assertThat(stored()).extracting(FetchedOffset::offset).containsExactly(-2L);
        assertThat(fetched()).isEmpty();
        assertThat(group.described().offsets()).isEmpty();
        assertThat(group.core().offsets().result())
                .as("the source of lag metrics")
                .isEqualTo(new Accepted<>(List.of()));
        assertThat(group.core()
                        .renewOffsets(GROUP, List.of(GroupFixture.partitions("orders", 0)), group.now())
                        .result())
                .isEqualTo(new Accepted<>(List.of()));
    }

    @Test
    void aNegativeOffsetDeletesTheOffsetWhileOlderBrokersMayLoadTheGroup() {
        group.topics.atFeatureLevel(FeatureRange.KAFKA_PARITY - 1);
        group.topicsChanged().commitsAsKafka("", -1, offset("orders", 0, 0));
        assertThat(group.committed("orders", 0)).isZero();

        assertThat(codes(group.commitsAsKafka("", -1, offset("orders", 0, -2)))).containsExactly("");

        assertThat(group.failOver().core().snapshot()).isEmpty();
    }

    @Test
    void commitMustHave1To10000Offsets() {
        assertThat(rejection(group.commits("", 0)).code()).isEqualTo(ErrorCode.INVALID_REQUEST);
        List<OffsetCommit.Entry> many = Collections.nCopies(10_001, offset("orders", 0, 1));
        assertThat(rejection(group.core().commit(new OffsetCommit(GROUP, "", 0, many), group.now()))
                        .message())
                .contains("10001");
    }

    @Test
    void recreatedTopicDoesNotInheritOffsets() {
        group.commits("", 0, offset("orders", 0, 8), offset("bills", 0, 9));
        group.topics.delete("orders");
        group.topicsChanged();
        group.with("orders", 3);
        assertThat(group.committed("orders", 0)).isEqualTo(-1);
        assertThat(group.committed("bills", 0)).isEqualTo(9);
        group.failOver();
        assertThat(group.committed("orders", 0)).isEqualTo(-1);
    }

    @Test
    void offsetsOfATopicDeletedDuringFailoverAreDeletedOnLoad() {
        group.commits("", 0, offset("orders", 0, 8));
        group.topics.delete("orders");
        group.failOver();
        assertThat(rejection(group.core().describe(GROUP)).code()).isEqualTo(ErrorCode.GROUP_ID_NOT_FOUND);
        assertThat(group.core().snapshot()).isEmpty();
    }

    @Test
    void aGroupIsDeletedWithItsOffsetsOnceItIsEmpty() {
        long a = joined();
        group.commits("a", group.epoch(a), offset("orders", 0, 8));
        assertThat(rejection(group.core().delete(GROUP)).code()).isEqualTo(ErrorCode.NON_EMPTY_GROUP);
        group.leaves("a", a, false);
        group.apply(group.core().delete(GROUP));
        assertThat(rejection(group.core().delete(GROUP)).code()).isEqualTo(ErrorCode.GROUP_ID_NOT_FOUND);
        assertThat(group.failOver().core().snapshot()).isEmpty();
    }

    @Test
    void resetIsAtomic() {
        group.commits("", 0, offset("orders", 0, 8));
        var rejected = group.core().reset(GROUP, List.of(offset("orders", 0, 1), offset("orders", 9, 1)), group.now());
        assertThat(codes(rejected)).containsExactly("INVALID_REQUEST", "UNKNOWN_TOPIC_OR_PARTITION");
        assertThat(group.committed("orders", 0)).isEqualTo(8);
        OffsetCommit.Entry deletion = new OffsetCommit.Entry(
                new NamedTopic("orders", Optional.empty()), 0, OptionalLong.empty(), OptionalInt.empty(), "");
        assertThat(codes(group.core().reset(GROUP, List.of(deletion, offset("orders", 1, 3)), group.now())))
                .containsExactly("", "");
        assertThat(group.committed("orders", 0)).isEqualTo(-1);
        assertThat(group.committed("orders", 1)).isEqualTo(3);
    }

    @Test
    void resetOfANonEmptyGroupIsRejected() {
        joined();
        assertThat(rejection(group.core().reset(GROUP, List.of(offset("orders", 0, 1)), group.now()))
                        .code())
                .isEqualTo(ErrorCode.NON_EMPTY_GROUP);
    }

    @Test
    void offsetsExpireAWeekAfterTheGroupBecomesEmpty() {
        long a = joined();
        group.commits("a", group.epoch(a), offset("orders", 0, 8));
        for (long minutes = 0; minutes < TimeUnit.DAYS.toMinutes(8); minutes++) {
            for (int beat = 0; beat < 10; beat++) {
                group.heartbeats("a", a).after(6_000);
            }
        }
        assertThat(group.committed("orders", 0)).isEqualTo(8);
        group.leaves("a", a, false).after(WEEK_MS - 1);
        assertThat(group.committed("orders", 0)).isEqualTo(8);
        group.after(600_001);
        assertThat(rejection(group.core().describe(GROUP)).code()).isEqualTo(ErrorCode.GROUP_ID_NOT_FOUND);
        assertThat(group.failOver().core().snapshot()).isEmpty();
    }

    @Test
    void offsetsOfANonMemberExpireAWeekAfterTheirCommit() {
        group.commits("", 0, offset("orders", 0, 8)).records();
        group.after(WEEK_MS / 2).commits("", 0, offset("orders", 1, 8));
        group.after(WEEK_MS / 2 + 600_000);
        assertThat(fetched()).extracting(FetchedOffset::partition).containsExactly(1);
    }

    @Test
    void aCommitCanLengthenItsRetentionButNotShortenIt() {
        group.topics.atFeatureLevel(FeatureRange.OFFSET_RETENTION);
        group.topicsChanged()
                .commitsAsKafka(
                        "",
                        0,
                        offset("orders", 0, 8).withRetentionMs(1),
                        offset("orders", 1, 8).withRetentionMs(3 * WEEK_MS));
        group.failOver().after(WEEK_MS / 2);
        assertThat(fetched()).hasSize(2);
        group.after(2 * WEEK_MS);
        assertThat(fetched()).extracting(FetchedOffset::partition).containsExactly(1);
        assertThat(group.after(WEEK_MS).committed("orders", 1)).isEqualTo(-1);
    }

    @Test
    void theRetentionOfACommitWaitsForItsFeatureLevel() {
        group.topics.atFeatureLevel(FeatureRange.OFFSET_RETENTION - 1);
        group.topicsChanged().commitsAsKafka("", 0, offset("orders", 0, 8).withRetentionMs(3 * WEEK_MS));
        assertThat(group.committed("orders", 0)).isEqualTo(8);
        assertThat(group.after(2 * WEEK_MS).committed("orders", 0)).isEqualTo(-1);
    }

    @Test
    void groupsAreListedByState() {
        group.commits("", 0, offset("orders", 0, 8));
        assertThat(listed(Set.of()))
                .extracting(ListedGroup::group, ListedGroup::state)
                .containsExactly(tuple(GROUP, GroupState.EMPTY));
        assertThat(listed(Set.of(GroupState.STABLE))).isEmpty();
        joined();
        assertThat(listed(Set.of(GroupState.STABLE))).hasSize(1);
    }

    @Test
    void offsetZeroAndMetadataOfTheMaximumLengthAreAccepted() {
        var entry = new OffsetCommit.Entry(
                new NamedTopic("orders", Optional.empty()),
                0,
                OptionalLong.of(0),
                OptionalInt.of(0),
                "m".repeat(4_096));

        assertThat(codes(group.commits("", 0, entry))).containsExactly("");

        assertThat(accepted(group.core().offsets())).containsExactly(new GroupOffsets(GROUP, fetched()));
        assertThat(fetched())
                .extracting(FetchedOffset::offset, FetchedOffset::isUnstable)
                .containsExactly(tuple(0L, false));
        assertThat(codes(group.core().reset(GROUP, List.of(offset("orders", 0, -1)), group.now())))
                .containsExactly("INVALID_REQUEST");
    }

    @ParameterizedTest
    @CsvSource({
        "-2, -1, -1, ''",
        "5, 5, 5, ''",
        "5, 4, 6, ''",
        "5, 6, 9, earlier records are not committed",
        "5, -1, 4, already committed",
        ", -1, -1, ''",
        ", 0, 0, earlier records are not committed"
    })
    void conditionalCommitNeedsTheCommittedOffsetInItsRange(Long committed, long min, long max, String mismatch) {
        if (committed != null) {
            group.commitsAsKafka("", -1, offset("orders", 0, committed));
        }

        var error = accepted(group.commits("", 0, expecting(0, min, max)))
                .getFirst()
                .error();

        assertThat(code(error)).isEqualTo(mismatch.isEmpty() ? "" : "OFFSET_MISMATCH");
        error.ifPresent(present -> assertThat(present.message()).contains(mismatch));
        assertThat(group.committed("orders", 0) == 10).isEqualTo(mismatch.isEmpty());
    }

    @Test
    void conditionalCommitIsFencedByOwnershipInsteadOfTheEpoch() {
        long a = joined();
        long b = group.joins("b", "orders");
        assertThat(codes(group.settle().commits("a", 1, expecting(2, -1, -1))))
                .as("being revoked")
                .containsExactly("");
        group.disconnects("b", b).reports("a", a);
        assertThat(group.epoch(a)).isEqualTo(2);

        assertThat(codes(group.commits("a", 1, expecting(0, -1, -1), expecting(2, 10, 10))))
                .containsExactly("", "STALE_MEMBER_EPOCH");
        assertThat(code(group.commits("a", 1, expecting(0, 10, 10), offset("orders", 1, 3))))
                .isEqualTo("STALE_MEMBER_EPOCH");
    }

    @Test
    void conditionalCommitWaitsForAnotherTransactionButNotForItsOwn() {
        var commit = new OffsetCommit(GROUP, "", 0, List.of(expecting(0, -1, -1)));

        assertThat(Stream.of(7, 7, 8)
                        .flatMap(producer ->
                                codes(group.core().commit(commit, new TransactionRef(producer, 0, 1), group.now()))
                                        .stream()))
                .containsExactly("", "", "UNSTABLE_OFFSET_COMMIT");
        assertThat(codes(group.core().commit(commit, group.now()))).containsExactly("UNSTABLE_OFFSET_COMMIT");
    }

    @Test
    void offsetDeleteKeepsTheOffsetsOfSubscribedTopics() {
        var named = List.of(partitions("orders", 0), partitions("bills", 0, 9), partitions("nothing", 0));
        assertThat(code(group.core().deleteOffsets(GROUP, named))).isEqualTo("GROUP_ID_NOT_FOUND");
        group.commits("", 0, offset("orders", 0, 8), offset("bills", 0, 8), offset("bills", 1, 8));
        joined();

        var decision = group.apply(group.core().deleteOffsets(GROUP, named));

        assertThat(codes(decision))
                .containsExactly(
                        "GROUP_SUBSCRIBED_TO_TOPIC", "", "UNKNOWN_TOPIC_OR_PARTITION", "UNKNOWN_TOPIC_OR_PARTITION");
        assertThat(decision.deletions()).containsExactly(new Decision.Deletion(GROUP, 1, false));
        assertThat(fetched())
                .extracting(FetchedOffset::topic, FetchedOffset::partition)
                .containsExactly(tuple("orders", 0), tuple("bills", 1));
    }

    @ParameterizedTest
    @CsvSource({
        "a, 3, ''",
        "a, 2, ''",
        "a, 1, STALE_MEMBER_EPOCH",
        "a, 0, STALE_MEMBER_EPOCH",
        "x, 3, UNKNOWN_MEMBER_ID",
        "x, -1, ''"
    })
    void offsetFetchOfAMemberNeedsItsCurrentOrPreviousEpoch(String member, int epoch, String expected) {
        joined();
        long b = group.joins("b", "bills");
        group.settle().leaves("b", b, false).settle();

        assertThat(code(group.core().storedOffsets(GROUP, Optional.empty(), member, epoch, false)))
                .isEqualTo(expected);
    }

    @Test
    void kafkaCommitHasTheErrorsThatItsClientExpects() {
        assertThat(code(group.commitsAsKafka("a", 1, offset("orders", 0, 1)))).isEqualTo("GROUP_ID_NOT_FOUND");
        assertThat(rejected("a", 1)).isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
        joined();
        var old =
                OffsetCommit.ofKafka(GROUP, "a", Optional.empty(), 1, List.of()).asClassicOnly();

        assertThat(code(group.core().commit(old.withOffsets(List.of(offset("orders", 0, 1))), group.now())))
                .isEqualTo("UNSUPPORTED_VERSION");
    }

    @Test
    void idOfAShareGroupIsRejected() {
        var core = new GroupCore(
                GroupSettings.defaults(),
                GroupFixture.assignors(),
                new GroupAccounts(GroupQuota.unlimited()),
                GROUP::equals);
        core.loaded(group.topics.view(), group.now());
        var offsets = List.of(offset("orders", 0, 1));

        assertThat(Stream.of(
                                core.commit(new OffsetCommit(GROUP, "", 0, offsets), group.now()),
                                core.reset(GROUP, offsets, group.now()),
                                core.copy(GROUP, List.of(CopiedOffset.getDefaultInstance()), group.now()),
                                core.restore(
                                        GROUP,
                                        group.topics.id("orders"),
                                        List.of(SavedOffset.getDefaultInstance()),
                                        group.now()))
                        .map(GroupFixture::code))
                .containsOnly("GROUP_ID_NOT_FOUND");
        assertThat(code(core.join(group.joinParams("a", 0, "orders"), group.now())))
                .isEqualTo("INCONSISTENT_GROUP_PROTOCOL");
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "1, 1", "2, 2"})
    void offsetExpiresExactlyAtTheEndOfItsRetention(int ownWeeks, int weeks) {
        group.commitsAsKafka("", -1, offset("orders", 0, 8).withRetentionMs(ownWeeks * WEEK_MS));

        assertThat(group.after(weeks * WEEK_MS - 1).committed("orders", 0)).isEqualTo(8);
        assertThat(group.after(1).committed("orders", 0)).isEqualTo(-1);
    }

    @Test
    void wallClockThatJumpsAheadExpiresNothingUntilItIsTrusted() {
        group.commits("", 0, offset("orders", 0, 8));
        long wallMs = group.now().wallMs();

        group.core().tick(new EventTime(group.core().nextDeadlineNanos(), wallMs + 2 * WEEK_MS, wallMs));

        assertThat(group.committed("orders", 0)).isEqualTo(8);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void recreatedTopicDoesNotInheritOffsetsIfTheCoreNeverSawItDeleted(boolean oneImage) {
        group.commits("", 0, offset("orders", 0, 8), offset("bills", 0, 9));
        if (oneImage) {
            group.topics.recreate("orders", 3);
        } else {
            group.topics.delete("orders").create("orders", 3);
        }

        assertThat(group.topicsChanged().core().snapshot()).hasSize(2); // the partition counts and one offset
        assertThat(group.committed("bills", 0)).isEqualTo(9);
    }

    @Test
    void nameAndIdOfATopicMustMatch() {
        var mixed = new NamedTopic("orders", Optional.of(group.topics.id("bills")));

        assertThat(codes(group.commits(
                        "", 0, new OffsetCommit.Entry(mixed, 0, OptionalLong.of(1), OptionalInt.empty(), ""))))
                .containsExactly("UNKNOWN_TOPIC_ID");
    }

    /** Commits offset 10 of orders if the committed one is in the range. */
    private static OffsetCommit.Entry expecting(int partition, long min, long max) {
        return new OffsetCommit.Entry(
                new NamedTopic("orders", Optional.empty()),
                partition,
                OptionalLong.of(10),
                OptionalInt.empty(),
                "",
                Optional.of(new OffsetCommit.Expected(min, max)));
    }

    private long joined() {
        long a = group.joins("a", "orders");
        group.settle().reports("a", a);
        return a;
    }

    private List<FetchedOffset> fetched() {
        return ((Accepted<List<FetchedOffset>>)
                        group.core().fetchOffsets(GROUP, List.of()).result())
                .value();
    }

    private List<FetchedOffset> stored() {
        return ((Accepted<List<FetchedOffset>>) group.core()
                        .storedOffsets(GROUP, Optional.empty(), "", -1, false)
                        .result())
                .value();
    }

    private List<ListedGroup> listed(Set<GroupState> states) {
        return ((Accepted<List<ListedGroup>>) group.core().list(states).result()).value();
    }

    private ErrorCode rejected(String member, int epoch) {
        return rejection(group.commits(member, epoch, offset("orders", 0, 1))).code();
    }

    @Test
    void aRenewedOffsetOutlivesTheRetentionAndExpiresAfterTheLastRenewal() {
        group.commits("", 0, offset("orders", 0, 7), offset("orders", 1, 8));
        var read = List.of(GroupFixture.partitions("orders", 0, 2));
        for (int i = 0; i < 4; i++) {
            group.after(WEEK_MS / 2).apply(group.core().renewOffsets(GROUP, read, group.now()));
            group.failOver();
        }

        assertThat(fetched())
                .extracting(FetchedOffset::offset, FetchedOffset::leaderEpoch, FetchedOffset::metadata)
                .containsExactly(tuple(7L, OptionalInt.of(4), "mark"));
        assertThat(group.core().renewOffsets(GROUP, read, group.now()).records())
                .isEmpty();
        assertThat(group.after(2 * WEEK_MS).committed("orders", 0)).isEqualTo(-1);
    }

    @Test
    void emptyGroupWithoutOffsetsIsDeletedAtTheNextCheck() {
        group.leaves("a", joined(), false).after(GroupSettings.defaults().offsetsRetentionCheckIntervalMs());

        assertThat(listed(Set.of())).isEmpty();
        assertThat(group.failOver().core().snapshot()).isEmpty();
    }
}
