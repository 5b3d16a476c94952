package io.flotilla.system.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.internal.Await;
import java.util.List;

/** Generated gRPC stubs that write the compacted topic and keys, and publish and run jobs. */
final class StubApplication implements Application {
    private static final String QUEUE = FlotillaHistory.BUSY_QUEUE;

    private final Journal journal;
    private final StubCalls stub;

    StubApplication(Bootstrap cluster, Journal journal) {
        this.journal = journal;
        stub = new StubCalls(cluster, journal::wasCutOff);
    }

    @Override
    public boolean step(String value) {
        var profile =
                stub.publish(LivedInCluster.COMPACTED, StubQueue.record(value).setKey(ByteString.copyFromUtf8(value)));
        journal.acknowledged(
                Inventory.recordFact(LivedInCluster.COMPACTED, value, value),
                Inventory.storedAt(profile.getPartition(), profile.getOffset()));
        long revision = stub.put("/stub/" + value, value);
        journal.acknowledged("key /stub/" + value, value + " modified=" + revision + " .*");
        var job = stub.publish(QUEUE, StubQueue.record(value));
        journal.published(Inventory.recordFact(QUEUE, null, value), job.getPartition(), job.getOffset());
        return work();
    }

    private boolean work() {
        List<ReceivedRecord> jobs = stub.receive(QUEUE, 10);
        for (ReceivedRecord job : jobs) {
            String value = job.getRecord().getValue().toStringUtf8();
            assertThat(value).as("a job that must not run").isNotIn("delayed", "finished", "dead");
            String record = Inventory.recordFact(QUEUE, null, value);
            journal.delivered(record, job.getRecord().getOffset());
            if (stub.acknowledge(QUEUE, job, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT)) {
                journal.finished(record, job.getRecord().getOffset());
            }
        }
        return !jobs.isEmpty();
    }

    @Override
    public void finish() {
        Await.until(
                "only the delayed job is left in " + QUEUE, Bootstrap.TIMEOUT, () -> !work() && stub.depth(QUEUE) == 1);
    }

    @Override
    public void close() {
        stub.close();
    }
}
