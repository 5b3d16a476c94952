package io.flotilla.broker.coordinator.kv.core;

import static io.flotilla.broker.coordinator.kv.core.KvFixture.delete;
import static io.flotilla.broker.coordinator.kv.core.KvFixture.describe;
import static io.flotilla.broker.coordinator.kv.core.KvFixture.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.proto.internal.v1.KvRequest;
import io.flotilla.proto.internal.v1.PollChanges;
import io.flotilla.proto.internal.v1.PolledChanges;
import io.flotilla.proto.v1.GetRequest;
import io.flotilla.proto.v1.KeyValue;
import io.flotilla.proto.v1.ListRequest;
import io.flotilla.proto.v1.ListResponse;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What gets, listings and watches see. */
class KvReadsTest {
    private final KvFixture store = new KvFixture(new KvSettings(8 << 20, 8 << 20, 1L << 30));

    @Test
    void aGetReturnsTheEntryWithItsRevisions() {
        long created = store.write("/a", "1");
        long modified = store.write("/a", "2");
        var get = KvRequest.newBuilder().setGet(GetRequest.newBuilder().setKey("/a"));

        assertThat(store.handle(get).getGet().getEntry())
                .extracting(KeyValue::getCreateRevision, KeyValue::getModRevision)
                .containsExactly(created, modified);
        store.commit(store.txn(delete("/a")));
        assertThat(store.handle(get).getGet().hasEntry()).isFalse();
    }

    @Test
    void aWatchSeesEachLaterChangeOfItsKeysThatItsCallerMayRead() {
        long start = store.write("/a", "1");
        store.commit(store.txn(put("/a", "2", 0), put("/ab", "3", 0), put("/a-secret", "4", 0), put("/b", "5", 0)));
        store.commit(store.txn(delete("/a")));
        long last = store.write("/b", "6");
        var bob = new KvCaller("User:bob", 2, false, key -> !key.contains("secret"), key -> true);

        PolledChanges all = store.handle(
                        KvRequest.newBuilder().setPoll(after(start).setKey("/a")), bob)
                .getPoll();

        assertThat(events(all)).containsExactly("/a=2", "/ab=3", "/a deleted");
        assertThat(all.getRevision()).isEqualTo(last);
        assertThat(all.getMore()).isFalse();
        assertThat(events(poll(after(start).setKey("/a").setPrefix(false)))).containsExactly("/a=2", "/a deleted");
        assertThat(describe(store.handle(
                                KvRequest.newBuilder()
                                        .setList(ListRequest.newBuilder().setPrefix("/a")),
                                bob)
                        .getList()))
                .containsExactly("/ab=3");
    }

    @ParameterizedTest
    @CsvSource({"false, 1500, 2", "true, 262144, 4"})
    void aFullPollEndsAfterAWholeChangeAndTheNextContinuesThere(boolean large, int valueBytes, int fitting) {
        IntStream.rangeClosed(0, fitting).forEach(i -> store.write("/" + i, "v".repeat(valueBytes)));

        PolledChanges first = poll(after(0).setLarge(large));
        PolledChanges rest = poll(after(first.getRevision()).setLarge(large));

        assertThat(first.getEventsCount()).isEqualTo(fitting);
        assertThat(first.getMore()).isTrue();
        assertThat(rest.getEventsList())
                .extracting(event -> event.getEntry().getKey())
                .containsExactly("/" + fitting);
    }

    @Test
    void aPageEndsAtOneMebibyteAndThePrefixIsListedOnce() {
        List.of("/", "/1", "/2", "/3", "/4").forEach(key -> store.write(key, "v".repeat(262_144)));

        ListResponse page = store.list(ListRequest.newBuilder().setPrefix("/"));

        assertThat(page.getEntriesCount()).isEqualTo(4);
        assertThat(page.getMore()).isTrue();
        assertThat(describe(store.list(ListRequest.newBuilder()
                        .setPrefix("/")
                        .setStartAfter("/")
                        .setKeysOnly(true))))
                .containsExactly("/1=", "/2=", "/3=", "/4=");
    }

    @Test
    void aRevisionOutsideTheHistoryIsRejected() {
        var small = new KvFixture(new KvSettings(65_536, 1, 1L << 30));
        List.of("1", "2", "3").forEach(value -> small.write("/a", value));

        assertThat(events(small.handle(KvRequest.newBuilder().setPoll(after(2))).getPoll()))
                .containsExactly("/a=3");
        assertThat(describe(small.list(ListRequest.newBuilder().setRevision(2))))
                .containsExactly("/a=2");
        assertThatThrownBy(() -> small.handle(KvRequest.newBuilder().setPoll(after(1))))
                .hasMessageContaining("REVISION_COMPACTED");
        assertThatThrownBy(() -> small.list(ListRequest.newBuilder().setRevision(1)))
                .hasMessageContaining("REVISION_COMPACTED");
        assertThatThrownBy(() -> small.list(ListRequest.newBuilder().setRevision(4)))
                .hasMessageContaining("is ahead");
    }

    @Test
    void aRevisionThatOnlyAnotherClusterCanHaveHadIsRejected() {
        store.write("/a", "1");
        store.failOver();
        long shared = store.write("/a", "2");
        store.core.useOwnRevisions("history");
        long own = store.write("/a", "3");

        assertThat(events(poll(after(shared - 2)))).containsExactly("/a=2", "/a=3");
        assertThat(events(poll(after(shared)))).containsExactly("/a=3");
        assertThat(events(poll(after(own - 1)))).containsExactly("/a=3");
        assertThatThrownBy(() -> poll(after(shared + 1))).hasMessageContaining("never had revision");
        assertThatThrownBy(() -> poll(after(own - 2))).hasMessageContaining("never had revision");
    }

    @Test
    void aTrimmedLogIsServedOnlyFromTheEndOfItsFirstWholeSnapshot() {
        var settings = new KvSettings(65_536, 16_384, 1L << 30);
        var leader = new KvFixture(settings);
        List.of("/a", "/b").forEach(key -> leader.write(key, "v".repeat(9_000)));
        leader.writeChunkIfDue();
        long during = leader.write("/b", "1");
        long end = leader.write("/b", "2");
        leader.writeChunkIfDue();

        for (var part : List.of(leader.log.subMap(2L, 5L), leader.log.tailMap(3L))) {
            var core = new KvCore(settings, (key, revision) -> {}, () -> leader.featureLevel);
            part.forEach(core::replay);
            assertThat(core.loaded(1, 0)).as("records %s", part.keySet()).isFalse();
        }
        leader.log.headMap(2L).clear();
        leader.failOver();
        assertThat(leader.list(ListRequest.newBuilder().setRevision(end)).getEntriesCount())
                .isEqualTo(2);
        assertThatThrownBy(() -> leader.list(ListRequest.newBuilder().setRevision(during)))
                .hasMessageContaining("REVISION_COMPACTED");
        assertThatThrownBy(() -> leader.handle(KvRequest.newBuilder().setPoll(after(1))))
                .hasMessageContaining("REVISION_COMPACTED");
    }

    private static PollChanges.Builder after(long revision) {
        return PollChanges.newBuilder().setPrefix(true).setAfterRevision(revision);
    }

    private PolledChanges poll(PollChanges.Builder poll) {
        return store.handle(KvRequest.newBuilder().setPoll(poll)).getPoll();
    }

    private static List<String> events(PolledChanges changes) {
        return changes.getEventsList().stream()
                .map(event -> event.getEntry().getKey()
                        + (event.getDeleted()
                                ? " deleted"
                                : "=" + event.getEntry().getValue().toStringUtf8()))
                .toList();
    }
}
