package io.flotilla.chaos.history;

import java.util.List;

/**
 * One line of a history: the invocation or completion of an operation. A process has at most one operation in flight.
 * After INFO, or if its operation never completes, the process is retired and its number is never reused.
 *
 * @param idx consecutive from 0, in time order
 * @param process the client; negative for the fault injector and the watchers
 * @param mops the micro-operations; in an invocation, without their results
 * @param tNanos from the monotonic clock, which all processes on a host share
 */
public record Op(long idx, int process, OpType type, Act f, List<Mop> mops, long tNanos) {
    public Op {
        mops = List.copyOf(mops);
    }

    public enum Act {
        /** In a transactional workload, a whole transaction: OK if it committed, FAIL if it cannot have committed. */
        SEND,
        /** During a SEND: all records are acknowledged, and the producer is about to commit. */
        COMMIT_TRANSACTION,
        /** During a SEND: all records are acknowledged, and the producer is about to abort on purpose. */
        ABORT_TRANSACTION,
        /** During a SEND: a record is acknowledged, and a successor has taken over the transactional id. */
        FENCE,
        POLL,
        /** A consumer is assigned partitions and start offsets. */
        ASSIGN,
        /** A group member is assigned partitions. The offsets are -1. */
        GROUP_ASSIGN,
        /** A group member gives up partitions: OK if it owned them until now, INFO if it may have lost them earlier. */
        GROUP_REVOKE,
        /** A group member commits offsets. A Consume stream can have several commits in flight while it polls. */
        COMMIT,
        /** A client requests the partitions' end offsets. */
        END_OFFSETS,
        /** The last stable offsets after the load has stopped. They must reach the preceding END_OFFSETS. */
        STABLE_OFFSETS,
        /** The committed offsets of a transform workload's group after the load has stopped. */
        COMMITTED_OFFSETS,
        /** A queue's worker asks for jobs. INFO if the request failed, which can leave jobs locked. */
        RECEIVE,
        /** A worker acknowledges jobs. OK lists those that were confirmed; after INFO, its successor retries. */
        ACKNOWLEDGE,
        /** A worker dies, and never acknowledges the jobs of its last RECEIVE. */
        ABANDON,
        /** Records of a queue's dead-letter topic, each with the partition and offset of its original. */
        DEAD_LETTERS,
        /** After the load: OK if a queue's workers found it empty for longer than a lock lasts, otherwise FAIL. */
        DRAIN,
        /** A call of the key-value store has ended. It is the only line of that call. */
        KV,
        /** The scenario's requirements, recorded before the run starts. */
        EXPECT,
        /** A consumer that started after healing has read every partition from offset 0 to the given position. */
        FINAL,
        /** A process declares its workload before its first operation. */
        CLIENT,
        /** A client reported an error to the application. */
        ERROR,
        /** A client handled an error as the API prescribes: a retriable status, an expired lock, or being fenced. */
        HANDLED_ERROR,
        /** The fault injector gave up waiting for the cluster. */
        OUTAGE,
        /** The build and the settings under test. */
        SETUP,
        /** A sample of the host's load. */
        HOST_LOAD,
        /** A fault is injected. It is in effect once this completes with OK; FAIL means that the injection failed. */
        FAULT,
        /** A fault is removed. It counts as in effect only until this operation is invoked. */
        FAULT_END,
        /** A node is killed. Outside a FAULT, this counts as a separate fault that lasts until the node's START. */
        KILL,
        START,
        /** Every broker serves and every replica is in sync again. */
        HEAL,
        /** The leader watcher observed a change. */
        LEADER,
        /** The replicas' digests after healing. */
        DIGEST
    }
}
