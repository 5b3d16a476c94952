package io.flotilla.bench.drive;

import java.io.IOException;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/** ZooKeeper's own client, with the lock recipe of its manual. */
final class ZooKeeperSession implements KvSession {
    private static final int SESSION_MS = 40_000;

    private final ZooKeeper zooKeeper;

    ZooKeeperSession(String endpoint) throws Exception {
        var connected = new CountDownLatch(1);
        this.zooKeeper = new ZooKeeper(endpoint, SESSION_MS, event -> {
            if (event.getState() == Watcher.Event.KeeperState.SyncConnected) {
                connected.countDown();
            }
        });
        if (!connected.await(2, TimeUnit.MINUTES)) {
            throw new IOException("ZooKeeper at " + endpoint + " did not accept a session");
        }
        create(LOCK);
    }

    @Override
    public void put(int key, byte[] value) throws Exception {
        try {
            zooKeeper.setData("/k" + key, value, -1);
        } catch (KeeperException.NoNodeException duringWarmUp) {
            create("/k" + key);
        }
    }

    private void create(String path) throws Exception {
        try {
            zooKeeper.create(path, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        } catch (KeeperException.NodeExistsException e) {
            // Another session was first.
        }
    }

    @Override
    public AutoCloseable lock() throws Exception {
        String own = zooKeeper.create(
                LOCK + "/n", new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL_SEQUENTIAL);
        while (true) {
            String before = new TreeSet<>(zooKeeper.getChildren(LOCK, false)).lower(own.substring(LOCK.length() + 1));
            if (before == null) {
                return () -> zooKeeper.delete(own, -1);
            }
            var gone = new CountDownLatch(1);
            if (zooKeeper.exists(LOCK + "/" + before, event -> gone.countDown()) != null) {
                gone.await();
            }
        }
    }
}
