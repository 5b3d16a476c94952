package io.flotilla.chaos.checker;

import java.util.Locale;

/** The violations that the checker detects. */
public enum AnomalyKind {
    INCONSISTENT_OFFSETS("an offset holds two values"),
    DUPLICATE("a value is at two offsets"),
    ABORTED_READ("a value was read although its send definitely failed or its transaction was aborted"),
    LOST_WRITE("a value that was acknowledged or read is missing, though later ones are present"),
    UNSEEN("a value that was acknowledged or read is beyond the last offset of the final read"),
    POLL_SKIP("a consumer skipped a record"),
    NONMONOTONIC_POLL("a consumer's offset went backwards"),
    NONMONOTONIC_SEND("a later send of the same process has a lower offset"),
    PHANTOM("a value was read that was never sent to that partition"),
    REALTIME_ORDER("a send that began after another's acknowledgement does not have a higher offset"),
    END_OFFSET("a reported end offset is at or below a record that was acknowledged or read"),
    REPLICA_DIGEST("replicas differ, lack records or cannot be read after healing"),
    GROUP_OWNERSHIP("two members of a group owned a partition at once, or a member read one that it did not own"),
    GROUP_STALE_COMMIT("a commit was accepted from a member that no longer owned the partition"),
    GROUP_SKIP("a group read or committed past a record that it had not received, or resumed at an uncommitted offset"),
    GROUP_REWIND("a group went back behind its position or an acknowledged commit"),
    DIRTY_READ("a value was read before its producer asked to commit the transaction"),
    TORN_TRANSACTION("only some of a transaction's records and offsets took effect"),
    ZOMBIE_COMMIT("a producer committed after a successor had fenced it"),
    UNBALANCED("the debits and credits of the final read do not add up to zero"),
    TRANSFORM_SKIP("a record below the group's committed offset has no receipt"),
    TRANSFORM_DUPLICATE("a group wrote more than one receipt for a record"),
    HANGING_TRANSACTION("a transaction stayed open after the faults and the load had stopped"),
    LOST_JOB("a queue is empty, but a job was neither accepted nor dead-lettered"),
    ACCEPTED_REDELIVERY("a job was delivered to a request that began after its acceptance was confirmed"),
    KEY_ORDER("a job was delivered before the previous job of its key was finished"),
    UNDRAINED_QUEUE("a queue did not become empty after the faults and the load had stopped"),
    NONLINEARIZABLE("a call of the key-value store returned what no order of the calls explains"),
    UNAVAILABLE("a partition did not resume during a fault that it must survive, or after the last fault"),
    CLIENT_ERROR("a client reported an error in a scenario that allows none"),
    FLAPPING("leadership changed more often than the scenario allows"),
    VACUOUS("the run proves nothing");

    private final String meaning;

    AnomalyKind(String meaning) {
        this.meaning = meaning;
    }

    public String meaning() {
        return meaning;
    }

    /** The name in reports and on the command line. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
