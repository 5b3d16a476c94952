package io.flotilla.system.storage;

import com.google.common.reflect.Reflection;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskFile;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.LongStream;

/** A model of the page cache: the first read of each page of one topic's segments waits for the test. Thread-safe. */
final class ColdDisk {
    private volatile Stall stall = new Stall("no topic");

    static final class Stall {
        /** The names of the threads that have read a page that was not cached. */
        final Set<String> readers = ConcurrentHashMap.newKeySet();

        private final String topic;
        private final Set<String> cachedPages = ConcurrentHashMap.newKeySet();
        private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

        private Stall(String topic) {
            this.topic = topic;
        }

        private void onRead(String path, long position, int length) {
            if (path.startsWith(topic + "-") && path.endsWith(".log")) {
                List<String> pages = LongStream.rangeClosed(
                                position / Disk.BLOCK_BYTES, (position + length - 1) / Disk.BLOCK_BYTES)
                        .mapToObj(page -> path + page)
                        .toList();
                if (!cachedPages.containsAll(pages)) {
                    readers.add(Thread.currentThread().getName());
                    ended.join();
                    cachedPages.addAll(pages);
                }
            }
        }
    }

    Stall stall(String topic) {
        stall = new Stall(topic);
        return stall;
    }

    void resume() {
        stall.ended.complete(true);
    }

    Disk wrap(Disk disk) {
        return Reflection.newProxy(Disk.class, (proxy, method, arguments) -> {
            Object result = invoke(disk, method, arguments);
            return method.getName().equals("open") ? wrap((DiskFile) result, (String) arguments[0]) : result;
        });
    }

    private DiskFile wrap(DiskFile file, String path) {
        return Reflection.newProxy(DiskFile.class, (proxy, method, arguments) -> {
            if (method.getName().equals("read")) {
                stall.onRead(path, (long) arguments[0], ((ByteBuffer) arguments[1]).remaining());
            } else if (method.getName().equals("prefetch")) {
                stall.onRead(path, (long) arguments[0], (int) arguments[1]);
            }
            return invoke(file, method, arguments);
        });
    }

    private static Object invoke(Object target, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }
}
