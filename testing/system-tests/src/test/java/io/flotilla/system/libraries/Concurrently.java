package io.flotilla.system.libraries;

import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Runs checks that spend most of their time waiting. */
final class Concurrently {
    private Concurrently() {}

    interface Check<T> {
        void run(T subject) throws Exception;
    }

    /** Checks each subject on a thread of its own, waits for all, and throws the first failure in the list. */
    static <T> void forEach(List<T> subjects, Check<T> check) throws InterruptedException, ExecutionException {
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Callable<T>> tasks = subjects.stream()
                    .<Callable<T>>map(subject -> () -> {
                        check.run(subject);
                        return subject;
                    })
                    .toList();
            for (Future<T> result : threads.invokeAll(tasks)) {
                result.get();
            }
        } finally {
            threads.shutdownNow();
        }
    }
}
