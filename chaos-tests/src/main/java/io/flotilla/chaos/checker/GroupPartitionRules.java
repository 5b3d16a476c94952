package io.flotilla.chaos.checker;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks what the members of one group do with one partition whose offsets start at 0 and have no gaps: one owner at a
 * time, no record skipped, none delivered again once committed. Takes events in order. Not thread-safe.
 */
public final class GroupPartitionRules {
    private final BiConsumer<AnomalyKind, String> violations;
    /** The next offset of each member that has read since its assignment. */
    private final Map<String, Long> positions = new HashMap<>();

    private final Set<String> unconfirmed = new HashSet<>();
    private @Nullable String owner;
    private long delivered;
    private long committed;

    /** Reports each violation during the call that causes it. */
    public GroupPartitionRules(BiConsumer<AnomalyKind, String> violations) {
        this.violations = violations;
    }

    public Optional<String> owner() {
        return Optional.ofNullable(owner);
    }

    public void assign(String member) {
        check(owner == null, AnomalyKind.GROUP_OWNERSHIP, "still owned by " + owner);
        owner = member;
        positions.remove(member);
    }

    /** Marks the member as possibly evicted from the group. It may still read records until it finds out. */
    void mayBeRemoved(String member) {
        unconfirmed.add(member);
        if (member.equals(owner)) {
            owner = null;
        }
    }

    public void revoke(String member) {
        positions.remove(member);
        if (!unconfirmed.remove(member) && checkOwner(member, AnomalyKind.GROUP_OWNERSHIP)) {
            owner = null;
        }
    }

    public void read(String member, long offset, int count) {
        if (!unconfirmed.contains(member)) {
            checkOwner(member, AnomalyKind.GROUP_OWNERSHIP);
            check(offset >= committed, AnomalyKind.GROUP_REWIND, committed + " was committed");
        }
        Long expected = positions.put(member, offset + count);
        if (expected != null && expected != offset) {
            violations.accept(
                    offset > expected ? AnomalyKind.GROUP_SKIP : AnomalyKind.GROUP_REWIND,
                    "expected offset " + expected);
        }
        check(offset <= delivered, AnomalyKind.GROUP_SKIP, "the first undelivered offset is " + delivered);
        delivered = Math.max(delivered, offset + count);
    }

    /** A commit that the coordinator accepted. */
    public void commit(String member, long offset) {
        checkOwner(member, AnomalyKind.GROUP_STALE_COMMIT);
        check(offset <= delivered, AnomalyKind.GROUP_SKIP, "no member had read that far");
        check(offset >= committed, AnomalyKind.GROUP_REWIND, committed + " was committed before");
        committed = Math.max(committed, offset);
    }

    boolean hasRead(String member) {
        return positions.containsKey(member);
    }

    private boolean checkOwner(String member, AnomalyKind kind) {
        boolean owns = member.equals(owner);
        check(owns, kind, "owned by " + owner().orElse("no member"));
        return owns;
    }

    private void check(boolean holds, AnomalyKind kind, String violation) {
        if (!holds) {
            violations.accept(kind, violation);
        }
    }
}
