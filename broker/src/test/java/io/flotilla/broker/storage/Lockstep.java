package io.flotilla.broker.storage;

import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskFile;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Interleaves the test's thread with one other thread deterministically. Only one runs at a time, and a seed decides
 * whether they switch before each file operation. A thread that holds a registered lock never yields.
 */
public final class Lockstep {
    private final Random random;
    private final Semaphore mainTurn = new Semaphore(0);
    private final Semaphore otherTurn = new Semaphore(0);

    /** A thread does not yield while it holds one of these. */
    private final List<Object> locks = new ArrayList<>();

    private @Nullable Thread other;
    private boolean running;
    private @Nullable Throwable failure;
    private int mainPercent;
    private int otherPercent;

    public Lockstep(Random random) {
        this.random = random;
    }

    /** Sets the probability with which each thread yields at a switch point. */
    public void setYieldPercent(int mainPercent, int otherPercent) {
        this.mainPercent = mainPercent;
        this.otherPercent = otherPercent;
    }

    public void neverYieldHolding(Object lock) {
        locks.add(lock);
    }

    /** True until the other thread's work is done. */
    public boolean isRunning() {
        return running;
    }

    /** Starts the other thread, which waits until it is first yielded to. */
    public void begin(Runnable work) {
        running = true;
        var thread = new Thread(() -> run(work), "lockstep");
        thread.setDaemon(true);
        other = thread;
        thread.start();
    }

    private void run(Runnable work) {
        otherTurn.acquireUninterruptibly();
        try {
            work.run();
        } catch (Throwable e) {
            failure = e;
        } finally {
            running = false;
            mainTurn.release();
        }
    }

    /** Runs the other thread until it yields, and rethrows its exception. */
    public void yieldToOther() throws Throwable {
        switchThreads();
        var thrown = failure;
        failure = null;
        if (thrown != null) {
            throw thrown;
        }
    }

    /** Runs the other thread to its end, and ignores its exception. */
    public void finish() {
        otherPercent = 0;
        while (running) {
            switchThreads();
        }
        failure = null;
        locks.clear();
    }

    /** A switch point. */
    public void mayYield() {
        int percent = Thread.currentThread() == other ? otherPercent : mainPercent;
        if (running
                && locks.stream().noneMatch(Thread::holdsLock)
                && random.nextInt(100) < percent
                && !createsSharedSegment()) {
            switchThreads();
        }
    }

    /** A segment that is in its log already creates its file under its own lock, which tests cannot register. */
    private static boolean createsSharedSegment() {
        return StackWalker.getInstance()
                .walk(frames -> frames.limit(12)
                        .map(StackWalker.StackFrame::getMethodName)
                        .anyMatch(name -> name.equals("createDeferredFile") || name.equals("writable")));
    }

    private void switchThreads() {
        if (!running) {
            return;
        }
        if (Thread.currentThread() == other) {
            mainTurn.release();
            otherTurn.acquireUninterruptibly();
        } else {
            otherTurn.release();
            mainTurn.acquireUninterruptibly();
        }
    }

    /** Wraps a disk with a switch point before each modification. */
    public Disk on(Disk disk) {
        return new ForwardingDisk(disk) {
            @Override
            public void createDirectory(String path) {
                mayYield();
                super.createDirectory(path);
            }

            @Override
            public DiskFile open(String path) {
                return file(super.open(path));
            }

            @Override
            public DiskFile create(String path) {
                mayYield();
                return file(super.create(path));
            }

            @Override
            public void rename(String from, String to) {
                mayYield();
                super.rename(from, to);
            }

            @Override
            public void delete(String path) {
                mayYield();
                super.delete(path);
            }

            @Override
            public void syncDirectory(String directory) {
                mayYield();
                super.syncDirectory(directory);
            }
        };
    }

    private DiskFile file(DiskFile file) {
        return new ForwardingDisk.ForwardingFile(file) {
            @Override
            public void append(ByteBuffer... buffers) {
                mayYield();
                super.append(buffers);
            }

            @Override
            public void sync() {
                mayYield();
                super.sync();
            }

            @Override
            public void truncate(long size) {
                mayYield();
                super.truncate(size);
            }
        };
    }
}
