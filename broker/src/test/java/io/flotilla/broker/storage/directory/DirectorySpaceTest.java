package io.flotilla.broker.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.flotilla.broker.storage.ForwardingDisk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.sim.disk.SimulatedDisk;
import java.util.List;
import org.junit.jupiter.api.Test;

class DirectorySpaceTest {
    private static final long MIN = 8_000;

    private final SimulatedDisk disk = new SimulatedDisk("/data");
    private final DirectorySpace space = new DirectorySpace(disk, MIN);

    private void find(long freeBytes) {
        disk.limitFreeBytes(freeBytes);
        space.refresh();
    }

    @Test
    void appendsAreAcceptedBeforeTheFirstRefresh() {
        disk.limitFreeBytes(0);
        assertThat(space.acceptsLeaderAppends()).isTrue();
        assertThat(space.acceptsFollowerAppends()).isTrue();
    }

    @Test
    void leadersStopAtTheMinimumAndFollowersAtHalfOfIt() {
        find(MIN);
        assertThat(space.acceptsLeaderAppends()).isTrue();
        find(MIN - 1);
        assertThat(space.acceptsLeaderAppends()).isFalse();
        assertThat(space.acceptsFollowerAppends()).isTrue();
        find(MIN / 2 - 1);
        assertThat(space.acceptsFollowerAppends()).isFalse();
    }

    @Test
    void appendsResumeOnlyWithAMarginAboveTheLimit() {
        find(0);
        find(MIN / 2 + MIN / 16 - 1);
        assertThat(space.acceptsFollowerAppends()).isFalse();
        find(MIN / 2 + MIN / 16);
        assertThat(space.acceptsFollowerAppends()).isTrue();
        find(MIN + MIN / 8 - 1);
        assertThat(space.acceptsLeaderAppends()).isFalse();
        find(MIN + MIN / 8);
        assertThat(space.acceptsLeaderAppends()).isTrue();
        find(MIN);
        assertThat(space.acceptsLeaderAppends()).isTrue();
    }

    @Test
    void appendsBetweenRefreshesCountImmediately() {
        find(MIN + 100);
        space.onAppended(100);
        assertThat(space.acceptsLeaderAppends()).isTrue();
        space.onAppended(1);
        assertThat(space.acceptsLeaderAppends()).isFalse();
        space.onAppended((int) MIN / 2);
        assertThat(space.acceptsFollowerAppends()).isFalse();
        find(MIN + 100); // space was freed elsewhere
        assertThat(space.acceptsLeaderAppends()).isTrue();
    }

    @Test
    void directoriesThatShareAFileSystemStopNearTheMinimumWithoutARefresh() {
        disk.limitFreeBytes(2 * MIN);
        var directories = List.of(space, new DirectorySpace(disk, MIN), new DirectorySpace(disk, MIN));
        directories.forEach(DirectorySpace::refresh);

        while (space.acceptsLeaderAppends() && disk.freeBytes() > 30) {
            for (DirectorySpace directory : directories) {
                disk.limitFreeBytes(disk.freeBytes() - 10);
                directory.onAppended(10);
            }
        }

        assertThat(disk.freeBytes()).isBetween(MIN - MIN / 8, MIN);
    }

    @Test
    void failedRefreshKeepsThePreviousState() {
        var broken = new ForwardingDisk(disk) {
            private boolean silent;

            @Override
            public long freeBytes() {
                if (silent) {
                    throw new DiskException(DiskException.Kind.IO, "stale file handle");
                }
                return super.freeBytes();
            }
        };
        var tracker = new DirectorySpace(broken, MIN);
        disk.limitFreeBytes(0);
        tracker.refresh();
        broken.silent = true;
        disk.limitFreeBytes(Long.MAX_VALUE);
        tracker.refresh();
        assertThat(tracker.acceptsLeaderAppends()).isFalse();
        tracker.onAppended(MIN);
        assertThat(tracker.acceptsLeaderAppends()).isFalse();
        broken.silent = false;
        tracker.refresh();
        assertThat(tracker.acceptsLeaderAppends()).isTrue();
    }

    @Test
    void minimumOfZeroDisablesTheCheck() {
        var unlimited = new DirectorySpace(disk, 0);
        disk.limitFreeBytes(0);
        unlimited.refresh();
        unlimited.onAppended(1);
        assertThat(unlimited.acceptsLeaderAppends()).isTrue();
        assertThat(unlimited.acceptsFollowerAppends()).isTrue();
    }

    @Test
    void negativeMinimumIsRejected() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new DirectorySpace(disk, -1))
                .withMessageContaining("log.free.bytes.min is -1");
    }

    @Test
    void lowSpaceMessageNamesTheDirectoryTheLimitAndTheRemedies() {
        find(10);
        assertThat(space.lowSpaceMessage())
                .contains("/data", "10 bytes free", "log.free.bytes.min 8000", "retention.bytes", "delete-records");
    }
}
