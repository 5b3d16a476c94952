package io.flotilla.broker.coordinator.share.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Member "a" holds offsets 1, 2, 4 and 5, member "b" holds 8, and the log has no other records below 9. */
class RangeAckTest {
    private final ShareFixture queue = new ShareFixture();

    RangeAckTest() {
        queue.scan(LongStream.of(1, 2, 4, 5, 8)
                .mapToObj(offset -> queue.record(offset, 0, 0))
                .toList());
        queue.acquire("a", 4);
        queue.acquire("b", 1);
    }

    @ParameterizedTest
    @CsvSource({
        "0, 2, ACCEPT, , 3",
        "1, 4, ACCEPT ACCEPT GAP RELEASE, , 3",
        "5, 7, ACCEPT GAP GAP, , 4",
        "6, 7, GAP, , 5",
        "1, 4, ACCEPT, INVALID_RECORD_STATE, 5",
        "1, 3, ACCEPT, INVALID_RECORD_STATE, 5",
        "5, 7, ACCEPT GAP ACCEPT, INVALID_RECORD_STATE, 5",
        "8, 8, ACCEPT, INVALID_RECORD_STATE, 5",
        "9, 9, GAP, INVALID_REQUEST, 5"
    })
    void rangeAppliesOnlyIfTheMemberHoldsAllButItsGaps(
            long first, long last, String actions, ErrorCode error, int left) {
        assertThat(ack(first, last, actions)).isEqualTo(Optional.ofNullable(error));
        assertThat(queue.stored().unfinished()).isEqualTo(left);
    }

    @Test
    void gapInPlaceOfARecordCountsAsLost() {
        ack(1, 2, "GAP ACCEPT");

        assertThat(queue.stored().progress().getLost()).isOne();
    }

    @Test
    void groupThatForbidsRenewalsRejectsTheWholeRange() {
        queue.configure("share.renew.acknowledge.enable", "false");

        assertThat(ack(1, 2, "ACCEPT RENEW")).contains(ErrorCode.INVALID_RECORD_STATE);
        assertThat(ack(1, 2, "ACCEPT")).isEmpty();
    }

    @Test
    void closedSessionReleasesOnlyItsOwnLocks() {
        queue.locks().releaseAll("a", queue.now());
        assertThat(queue.stored().locked()).isOne();

        queue.locks().releaseAll("b", queue.now());
        assertThat(ack(9, 9, "ACCEPT")).contains(ErrorCode.INVALID_RECORD_STATE);
    }

    private Optional<ErrorCode> ack(long first, long last, String actions) {
        var range = new RangeAck(
                first,
                last,
                Stream.of(actions.split(" ")).map(LockAction::valueOf).toList());
        return queue.locks().acknowledge("a", List.of(range), queue.now()).map(FlotillaError::code);
    }
}
