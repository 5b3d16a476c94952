package io.flotilla.bench.failover;

import io.flotilla.bench.rpc.UnaryPublisher;
import io.flotilla.client.Kv;
import io.flotilla.client.KvLease;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.QueueConsumer;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** A kind of client with default settings, named after the frozen node's role for it. */
enum Probe {
    CLIENT_LEADER(1_500),
    STUB_LEADER(1_500),
    CLIENT_FOLLOWER(1_500),
    STUB_FOLLOWER(1_500),
    TRANSACTION_COORDINATOR(2_500),
    QUEUE_COORDINATOR(2_500),
    LOCK_COORDINATOR(2_500);

    /** The topic that the frozen node leads, as it does the internal topics. It follows the others. */
    static final String LED = "led";

    static final String FOLLOWED = "followed";
    static final String QUEUE = "jobs";

    private static final byte[] VALUE = new byte[100];
    private static final Duration LEASE_TTL = Duration.ofMinutes(1);
    private static final Duration POLL_TIMEOUT = Duration.ofMinutes(1);

    final int goalMs;

    /** A connected client. Its {@code call} returns once the cluster has confirmed a write, and otherwise throws. */
    record Session(Runnable call, Runnable disconnect) implements AutoCloseable {
        @Override
        public void close() {
            disconnect.run();
        }
    }

    Probe(int goalMs) {
        this.goalMs = goalMs;
    }

    /** @param survivor the only endpoint that a stub uses */
    Session connect(String bootstrap, String survivor) {
        return switch (this) {
            case CLIENT_LEADER -> producer(bootstrap, LED);
            case STUB_LEADER -> stub(survivor, LED);
            case CLIENT_FOLLOWER -> producer(bootstrap, FOLLOWED);
            case STUB_FOLLOWER -> stub(survivor, FOLLOWED);
            case TRANSACTION_COORDINATOR -> transactions(bootstrap);
            case QUEUE_COORDINATOR -> queue(bootstrap);
            case LOCK_COORDINATOR -> lock(bootstrap);
        };
    }

    private static Session producer(String bootstrap, String topic) {
        var producer = new Producer(Map.of("bootstrap.servers", bootstrap));
        return new Session(
                () -> producer.send(new ProducerRecord(topic, null, VALUE)).join(), producer::close);
    }

    private static Session stub(String broker, String topic) {
        var publisher = new UnaryPublisher(broker, topic);
        return new Session(() -> publisher.publish(List.of(VALUE)), publisher::close);
    }

    private static Session transactions(String bootstrap) {
        var producer = new Producer(Map.of("bootstrap.servers", bootstrap, "transactional.id", "probe"));
        producer.initTransactions();
        Runnable transact = () -> {
            producer.beginTransaction();
            var unused = producer.send(new ProducerRecord(FOLLOWED, 0, null, VALUE));
            producer.commitTransaction();
        };
        return new Session(transact, producer::close);
    }

    private static Session queue(String bootstrap) {
        Session sender = producer(bootstrap, QUEUE);
        var worker = new QueueConsumer(Map.of("bootstrap.servers", bootstrap, "group.id", QUEUE));
        worker.subscribe(List.of(QUEUE));
        Runnable runJob = () -> {
            sender.call().run();
            worker.poll(POLL_TIMEOUT).forEach(worker::acknowledge);
            var outcomes = worker.commitSync();
            if (outcomes.isEmpty()
                    || outcomes.stream().anyMatch(outcome -> outcome.error().isPresent())) {
                throw new IllegalStateException("the job was not acknowledged: " + outcomes);
            }
        };
        return new Session(runJob, () -> {
            sender.close();
            worker.close();
        });
    }

    private static Session lock(String bootstrap) {
        var kv = new Kv(Map.of("bootstrap.servers", bootstrap));
        KvLease lease = kv.lease(LEASE_TTL);
        return new Session(() -> kv.lock("probe", lease).close(), kv::close);
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
