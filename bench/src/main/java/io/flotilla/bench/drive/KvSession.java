package io.flotilla.bench.drive;

import io.flotilla.client.Kv;
import io.flotilla.client.KvLease;
import java.time.Duration;
import java.util.Map;

/** One client's connection to a coordination service. {@link #put} is thread-safe; the rest is used by one thread. */
interface KvSession {
    String LOCK = "/lock";
    int KEYS = 1_000;

    /** Returns once the write is durable. */
    void put(int key, byte[] value) throws Exception;

    /** Waits for the lock. Closing the result releases it. */
    AutoCloseable lock() throws Exception;

    static KvSession ofFlotilla(String endpoint) {
        Kv kv = new Kv(Map.of("bootstrap.servers", endpoint));
        KvLease lease = kv.lease(Duration.ofHours(1));
        return new KvSession() {
            @Override
            public void put(int key, byte[] value) {
                kv.put("/k" + key, value);
            }

            @Override
            public AutoCloseable lock() {
                return kv.lock(LOCK, lease);
            }
        };
    }
}
