package io.flotilla.sim.trash;

import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.disk.SimulatedView;
import io.flotilla.sim.node.Drive;
import io.flotilla.sim.node.Node;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A snapshot of all files of a node, to search them as {@code grep -r} would. */
final class NodeFiles {
    private static final String TRASH = "trash/";
    static final String TRASH_TOPICS = TRASH + "topics";

    /** By the name of the disk and the path, with a character for each byte. */
    private final Map<String, String> contents = new TreeMap<>();

    NodeFiles(Node node) {
        for (Drive drive : node.drives()) {
            SimulatedView view = drive.visible();
            paths(view, "")
                    .forEach(path -> contents.put(
                            drive + "/" + path, new String(view.content(path, 0), StandardCharsets.ISO_8859_1)));
        }
    }

    /** The files of the node's trash folders, other than those with the topics' settings. */
    static Stream<String> ofEntries(Node node) {
        return node.drives().stream()
                .flatMap(drive -> paths(drive.visible(), TRASH)
                        .filter(path -> !path.startsWith(TRASH_TOPICS))
                        .map(path -> drive + "/" + path));
    }

    /** @param folder empty, or ending in a slash */
    private static Stream<String> paths(SimulatedView view, String folder) {
        return view.names(folder).stream()
                .map(name -> folder + name)
                .flatMap(path -> view.isDirectory(path) ? paths(view, path + "/") : Stream.of(path));
    }

    /** A file that holds the whole batch. */
    Optional<String> find(StoredBatch batch) {
        byte[] bytes = new byte[batch.sizeBytes()];
        batch.view().buffer().get(batch.view().position(), bytes);
        String wanted = new String(bytes, StandardCharsets.ISO_8859_1);
        return contents.entrySet().stream()
                .filter(file -> file.getValue().contains(wanted))
                .map(Map.Entry::getKey)
                .findFirst();
    }
}
