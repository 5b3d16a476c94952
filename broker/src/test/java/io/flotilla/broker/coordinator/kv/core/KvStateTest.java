package io.flotilla.broker.coordinator.kv.core;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.error.Invariant.InvariantBroken;
import io.flotilla.proto.internal.v1.KvChange;
import io.flotilla.proto.v1.KeyEvent;
import io.flotilla.proto.v1.KeyValue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** At revision 5, lease 1 holds a lock with token 5. */
class KvStateTest {
    private final KvState state = new KvState(new KvSettings(1 << 20, 1 << 20, 1 << 30));

    @BeforeEach
    void lock() {
        state.applyNew(change(0, 5).addEvents(enqueue(5)).build());
    }

    @Test
    void aChangeFollowsTheCurrentRevision() {
        assertBroken(change(4, 6), "revision 6 follows 4, but the store is at 5");
        assertBroken(change(5, 5), "revision 5 follows 5");
    }

    @Test
    void aNewTokenTakesNoLockThatIsHeld() {
        assertBroken(change(5, 6).addEvents(enqueue(4)), "token 4 would take the lock that token 5 holds");
    }

    @Test
    void anEndedLeaseLeavesNoKey() {
        assertBroken(change(5, 6).setEndedLease(1), "lease 1 has ended, but still has keys or locks");
    }

    private static KvChange.Builder change(long previous, long revision) {
        return KvChange.newBuilder().setPreviousRevision(previous).setRevision(revision);
    }

    private static KeyEvent.Builder enqueue(long token) {
        return KeyEvent.newBuilder()
                .setEntry(KeyValue.newBuilder()
                        .setKey(Keys.lockKey("/l", token))
                        .setCreateRevision(token)
                        .setLease(1)
                        .setLock(true));
    }

    private void assertBroken(KvChange.Builder change, String message) {
        assertThatThrownBy(() -> state.applyNew(change.build()))
                .isInstanceOf(InvariantBroken.class)
                .hasMessageContaining(message);
    }
}
