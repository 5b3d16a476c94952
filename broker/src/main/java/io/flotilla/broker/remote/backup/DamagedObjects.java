package io.flotilla.broker.remote.backup;

import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.proto.internal.v1.ObjectRange;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The missing or corrupt objects that a broker's part of the checkpoints still names. Any thread may report one; the
 * caller runs one {@link #update} at a time.
 */
final class DamagedObjects {
    private static final Logger LOG = LoggerFactory.getLogger(DamagedObjects.class);

    /** By name. An object that is no longer named may simply have been swept. */
    private final Map<String, String> reported = new ConcurrentHashMap<>();

    private final LongAdder found;
    private volatile Set<String> names = Set.of();

    DamagedObjects(LongAdder found) {
        this.found = found;
    }

    void report(String name, String defect) {
        reported.putIfAbsent(name, defect);
    }

    void report(String name, ObjectStoreException damage) {
        report(name, String.valueOf(damage.getMessage()).replace(Checkpoints.CORRUPTION_REMEDY, ""));
    }

    /** As of the last update. */
    Set<String> names() {
        return names;
    }

    /**
     * Keeps the objects that are still named, and opens the pages that concern them, so that the logs show every
     * damaged range.
     *
     * @param others the ranges that the broker needs besides those of its logs
     */
    CompletableFuture<?> update(Pages pages, List<ObjectRange> others) {
        if (reported.isEmpty() && names.isEmpty()) {
            return CompletableFuture.completedFuture(true);
        }
        Map<String, String> reports = new TreeMap<>(reported);
        Set<String> named = new HashSet<>();
        Set<ObjectRange> concerned = new LinkedHashSet<>();
        SavedLogs.RangeVisitor visitor = (range, page) -> {
            if (names.contains(range.getName()) || reports.containsKey(range.getName())) {
                named.add(range.getName());
                if (page != null) {
                    concerned.add(page);
                }
            }
        };
        others.forEach(range -> visitor.accept(range, null));
        return new SavedLogs(pages.packs().store(), pages.keys())
                .forEachRange(pages.logs().values(), visitor, pages.onDamaged())
                .thenCompose(done -> {
                    // An intact page in a damaged object is written again, instead of all its batches.
                    pages.logs()
                            .values()
                            .forEach(log -> Pages.of(log).stream()
                                    .filter(page -> named.contains(page.getName()))
                                    .forEach(concerned::add));
                    return pages.open(new ArrayList<>(concerned));
                })
                .thenRun(() -> {
                    reports.forEach((name, defect) -> {
                        reported.remove(name);
                        if (named.contains(name) && !names.contains(name)) {
                            found.increment();
                            LOG.warn(
                                    "Uploading again what a damaged backup object held; the checkpoints so far may"
                                            + " not restore whole: {}",
                                    defect);
                        }
                    });
                    names = named;
                });
    }
}
