package io.flotilla.broker.coordinator.group.core;

import static io.flotilla.model.coordinator.QuotaUsage.NO_OWNER;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.coordinator.CoordinatorRecord;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** An owner that has filled the quota is rejected, while the others may still use its reserve. */
class GroupAccountsTest {
    private static final long ALICE = 1;
    private static final long BOB = 2;
    private static final long LIMIT = 1_000;

    private final GroupQuota quota = GroupQuota.of(LIMIT, LIMIT, LIMIT);
    private final List<CoordinatorRecord> log = new ArrayList<>();
    private GroupAccounts accounts = new GroupAccounts(quota);

    @Test
    void groupIsChargedToItsFirstWriterEvenAfterAFailover() {
        assertThat(write(ALICE, 1, LIMIT - 1)).hasSize(1);
        assertThat(write(BOB, 0, 1)).isEmpty();

        accounts.release();
        assertThat(quota.offsetBytes().used()).isZero();
        accounts = new GroupAccounts(quota);
        accounts.add(quota.offsetBytes(), "g", LIMIT);
        log.forEach(accounts::replay);
        accounts.add(quota.groups(), "g", 1);

        assertThat(accounts.takeRecords()).isEmpty();
        assertThat(mayGrow(BOB, "g")).isFalse();
        assertThat(mayGrow(ALICE, "other")).isFalse();
        assertThat(mayGrow(BOB, "other")).isTrue();
    }

    @Test
    void groupWithoutAnOwnerPassesToTheNextWriterWithAllThatItHolds() {
        assertThat(write(NO_OWNER, 1, LIMIT)).isEmpty();
        assertThat(mayGrow(ALICE, "g")).isTrue();

        assertThat(write(ALICE, 0, 0)).hasSize(1);

        assertThat(quota.offsetBytes().used()).isEqualTo(LIMIT);
        assertThat(mayGrow(ALICE, "other")).isFalse();
        assertThat(mayGrow(NO_OWNER, "other")).isTrue();
        assertThat(accounts.exceeds(quota.offsetBytes(), "g")).isFalse();
        write(BOB, 0, 1);
        assertThat(accounts.exceeds(quota.offsetBytes(), "g")).isTrue();
    }

    @Test
    void deletedGroupLosesItsOwner() {
        write(ALICE, 1, LIMIT);

        assertThat(write(BOB, -1, -LIMIT)).extracting(CoordinatorRecord::value).containsExactly((byte[]) null);

        accounts = new GroupAccounts(quota);
        log.forEach(accounts::replay);
        assertThat(write(BOB, 1, LIMIT)).hasSize(1);
        assertThat(mayGrow(ALICE, "other")).isTrue();
        assertThat(mayGrow(BOB, "other")).isFalse();
    }

    @Test
    void groupThatEndsWithinOneOperationLeavesNoRecord() {
        accounts.actFor(ALICE);
        accounts.add(quota.groups(), "g", 1);

        assertThat(write(ALICE, -1, 0)).isEmpty();
    }

    /** Charges the group g, and returns the records about its owner. */
    private List<CoordinatorRecord> write(long caller, int groups, long offsetBytes) {
        accounts.actFor(caller);
        accounts.add(quota.groups(), "g", groups);
        accounts.add(quota.offsetBytes(), "g", offsetBytes);
        List<CoordinatorRecord> records = accounts.takeRecords();
        log.addAll(records);
        return records;
    }

    private boolean mayGrow(long caller, String group) {
        accounts.actFor(caller);
        return accounts.check(quota.offsetBytes(), group, 1).isEmpty();
    }
}
