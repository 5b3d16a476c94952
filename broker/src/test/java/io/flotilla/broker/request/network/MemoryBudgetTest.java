package io.flotilla.broker.request.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.testsupport.ManualClock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MemoryBudgetTest {
    private static final int MIB = 1 << 20;
    private static final long STALL_MS = 10_000;

    private final List<String> evicted = new ArrayList<>();
    private final ManualClock clock = new ManualClock(0, 0);
    private final MemoryBudget budget = new MemoryBudget(128L * MIB, STALL_MS, clock);

    @Test
    void largeRequestsAreGrantedInOrderOfArrival() {
        for (MemoryBudget.Reservation next : largeRequests(100)) {
            assertThat(next.isGranted()).isTrue();
            assertThat(budget.usedBytes()).isLessThanOrEqualTo(64L * MIB);
            next.release();
        }
        assertThat(budget.usedBytes()).isZero();
        assertThat(evicted).isEmpty();
    }

    @Test
    void aSmallRequestDoesNotWaitBehindLargeOnes() {
        largeRequests(100);
        assertThat(reserve(connect("small"), MIB).isGranted()).isTrue();
    }

    @Test
    void oneConnectionLeavesMemoryForOthers() {
        MemoryBudget.Connection greedy = connect("greedy");
        IntStream.range(0, 1_000).forEach(i -> reserve(greedy, MIB));
        assertThat(budget.waitingRequests()).isGreaterThan(950);
        assertThat(reserve(connect("other"), 8 * MIB).isGranted()).isTrue();
    }

    @Test
    void aSteadyFlowOfSmallRequestsDoesNotStarveALargeOne() {
        ArrayDeque<MemoryBudget.Reservation> small = new ArrayDeque<>();
        IntStream.range(0, 100).forEach(i -> small.add(reserve(connect("small"), MIB)));
        MemoryBudget.Reservation large = reserve(connect("large"), 16 * MIB);
        for (int i = 0; i < 100; i++) {
            small.remove().release();
            small.add(reserve(connect("small"), MIB));
        }
        assertThat(large.isGranted()).isTrue();
    }

    @Test
    void shrunkReservationsMakeRoomForWaitingOnes() {
        List<MemoryBudget.Reservation> requests = largeRequests(5);
        assertThat(budget.waitingRequests()).isEqualTo(2);
        requests.subList(0, 3).forEach(request -> request.shrink(MIB));
        assertThat(requests).allMatch(MemoryBudget.Reservation::isGranted);
        assertThat(budget.usedBytes()).isEqualTo(33L * MIB);
        requests.forEach(MemoryBudget.Reservation::release);
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void aRequestStaysCountedAfterItsConnectionCloses() {
        MemoryBudget.Connection connection = connect("gone");
        MemoryBudget.Reservation request = reserve(connection, MIB);
        MemoryBudget.Account account = connection.openAccount();
        account.charge(100);
        connection.close();
        account.release(100);
        assertThat(budget.usedBytes()).isEqualTo(MIB);
        request.release();
        request.release();
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void aStalledClientIsEvictedOnlyWhenMemoryIsShort() {
        unread("stalled", MIB);
        MemoryBudget.Account slow = unread("slow", MIB);
        clock.passMs(STALL_MS);
        budget.evictStalled();
        assertThat(evicted).isEmpty();

        slow.resetStallTimer(true);
        largeRequests(10);
        budget.evictStalled();
        assertThat(evicted).containsExactly("stalled");
    }

    @Test
    void overTheLimitStalledConnectionsAreEvictedFirstAndThenTheLargest() {
        unread("stalled", 10 * MIB);
        clock.passMs(1_000);
        unread("largest", 100 * MIB);
        unread("third", 20 * MIB);
        assertThat(evicted).containsExactly("stalled");
        unread("fourth", 20 * MIB);
        assertThat(evicted).containsExactly("stalled", "largest");
        assertThat(budget.usedBytes()).isEqualTo(40L * MIB);
    }

    @Test
    void oneResponseWithTheLargestRecordMayExceedTheLimit() {
        budget.addPooled(64 * MIB);
        unread("small", MIB);
        MemoryBudget.Account large = unread("large", 64 * MIB);
        assertThat(evicted).isEmpty();
        assertThat(budget.makeRoom(MIB)).isFalse();

        large.release(64 * MIB);
        IntStream.range(0, 64).forEach(i -> large.charge(MIB));
        assertThat(evicted).containsExactly("large");
    }

    @Test
    void memoryOfAnEvictedUploadGoesToTheNewestRequest() {
        MemoryBudget.Connection dead = connect("dead");
        MemoryBudget.Reservation upload = reserve(dead, 15 * MIB);
        largeRequests(100);
        MemoryBudget.Reservation newest = reserve(connect("healthy"), 15 * MIB);
        dead.close();
        upload.release();
        assertThat(newest.isGranted()).isTrue();
    }

    @Test
    void totalReadAheadStaysBoundedWhenStreamsDoNotUseTheirCredit() {
        long total = 0;
        for (int i = 0; i < 1_000; i++) {
            MemoryBudget.ReadAhead stream = budget.newReadAhead();
            int granted = stream.resize(8 * MIB, 0);
            stream.resize(0, granted);
            total += granted;
        }
        assertThat(total).isBetween(8L * MIB, 32L * MIB);
    }

    @Test
    void responseWaitsUntilStalledAndBusyConnectionsCanBeDistinguished() {
        MemoryBudget.Account busy = unread("busy", 90 * MIB);
        unread("stalled", 10 * MIB);
        budget.addPooled(12 * MIB);
        assertThat(budget.makeRoom(MIB)).isFalse();
        clock.passMs(2_000);
        busy.resetStallTimer(true);
        assertThat(budget.makeRoom(MIB)).isTrue();
        assertThat(evicted).containsExactly("stalled");
    }

    @Test
    void poolsThatFillAfterResponsesWereAdmittedEvictNoConnection() {
        MemoryBudget.Account reading = unread("reading", 0);
        while (budget.makeRoom(MIB)) {
            reading.charge(MIB);
        }
        budget.addPooled(28 * MIB);
        reading.charge(MIB);
        assertThat(evicted).isEmpty();
    }

    @Test
    void aBusyConnectionCannotKeepResponsesWaitingForever() {
        MemoryBudget.Account busy = unread("busy", 112 * MIB);
        assertThat(budget.makeRoom(MIB)).isFalse();
        clock.passMs(5_000);
        busy.resetStallTimer(true);
        assertThat(budget.makeRoom(MIB)).isTrue();
        assertThat(evicted).containsExactly("busy");
    }

    @Test
    void growthNeitherShrinksNorDelaysNorEvictsOthers() {
        grown("grown");
        assertThat(budget.usedBytes()).isEqualTo(16L * MIB);

        unread("stalled", 34 * MIB);
        clock.passMs(STALL_MS);
        budget.evictStalled();
        assertThat(budget.responseAllowance()).isEqualTo((48 - 36) * MIB / 16);

        unread("more", 59 * MIB);
        assertThat(budget.makeRoom(MIB)).isTrue();
        assertThat(evicted).isEmpty();
    }

    @Test
    void overTheLimitGrowthIsEvictedAfterStalledClientsAndBeforeTheLargest() {
        unread("stalled", MIB);
        clock.passMs(STALL_MS);
        MemoryBudget.Response response = grown("grown");

        unread("largest", 120 * MIB);
        response.release(16 * MIB);

        assertThat(evicted).containsExactly("stalled", "grown");
        assertThat(budget.usedBytes()).isEqualTo(120L * MIB);
    }

    @Test
    void responsesShareTheGrowthAndGetNoneWhileMemoryIsShort() {
        MemoryBudget.Response first = grown("first");
        MemoryBudget.Response second = unread("second", 0).newResponse();
        assertThat(second.responseAllowance()).isEqualTo(2 * MIB + 2 * MIB / 8 * 7);

        first.release(16 * MIB);
        assertThat(second.responseAllowance()).isEqualTo(16 * MIB);

        largeRequests(10);
        assertThat(second.responseAllowance()).isEqualTo(2 * MIB);
    }

    private MemoryBudget.Response grown(String name) {
        MemoryBudget.Response response = unread(name, 0).newResponse();
        for (int bytes = 0; bytes < response.responseAllowance(); bytes += MIB) {
            response.charge(MIB);
        }
        return response;
    }

    private MemoryBudget.Account unread(String name, int bytes) {
        MemoryBudget.Account account = connect(name).openAccount();
        account.resetStallTimer(true);
        account.charge(bytes);
        return account;
    }

    private List<MemoryBudget.Reservation> largeRequests(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> reserve(connect("large"), 15 * MIB))
                .toList();
    }

    private MemoryBudget.Connection connect(String name) {
        return budget.connect(reason -> evicted.add(name));
    }

    private static MemoryBudget.Reservation reserve(MemoryBudget.Connection connection, int bytes) {
        return connection.reserve(bytes, () -> {});
    }
}
