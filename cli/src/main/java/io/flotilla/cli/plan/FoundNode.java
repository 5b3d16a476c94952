package io.flotilla.cli.plan;

import io.flotilla.model.id.Endpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A folder node-ID with a server.properties, as its host reported it.
 *
 * @param used whether its folder {@code data} has any file
 * @param file the entries of its server.properties
 * @param probed the directories that the host has looked into
 * @param paths the files of interest that exist there and in {@code home}
 */
record FoundNode(
        int id,
        String host,
        boolean running,
        boolean used,
        String home,
        Map<String, String> file,
        Set<String> probed,
        Set<String> paths) {

    /** Empty if the file does not set the key. */
    String get(String key) {
        return file.getOrDefault(key, "").strip();
    }

    String clusterId() {
        return get("cluster.id").isEmpty() ? "-" : get("cluster.id");
    }

    Roles roles() {
        return Roles.parse(get("process.roles"));
    }

    Map<Integer, Endpoint> initialVoters() {
        return Endpoints.voters(get("controller.quorum.voters"));
    }

    /** The listener's advertised address. */
    Optional<Endpoint> endpoint(String listener) {
        return Optional.ofNullable(Endpoints.listeners(get("advertised.listeners") + "," + get("listeners"))
                .get(listener));
    }

    /** The advertised HTTP address; empty if HTTP is disabled. */
    Optional<Endpoint> http() {
        Optional<Endpoint> internal = endpoint("INTERNAL");
        if (get("http.listener").isEmpty()) {
            return internal.map(endpoint -> Endpoints.plus(endpoint, 2));
        }
        return internal.flatMap(own -> Endpoints.parse(get("http.listener"))
                .map(given -> given.host().equals("0.0.0.0") ? new Endpoint(own.host(), given.port()) : given));
    }

    boolean usesTls() {
        return get("listener.security.protocol.map").replace(" ", "").matches("(.*,)?(CLIENT|INTERNAL):(SASL_)?SSL.*");
    }

    boolean hasLogins() {
        return !get("authorizer.class.name").isEmpty()
                || get("listener.security.protocol.map").contains("SASL_");
    }

    boolean servesConsole() {
        return get("http.api.enable").equals("true") && roles().broker();
    }

    boolean lacksKey() {
        return get("ssl.keystore.location").equals(home + "/node.pem") && !paths.contains(home + "/node.pem");
    }

    List<String> logDirs() {
        return Stream.of(get("log.dirs").split(",", -1)).map(String::strip).toList();
    }

    /** As the server chooses it: in the log directory that has the metadata, else in the first. */
    String metadataDir() {
        if (!get("metadata.log.dir").isEmpty()) {
            return get("metadata.log.dir");
        }
        List<String> candidates = logDirs().stream()
                .map(dir -> (dir.isEmpty() ? "." : dir) + "/__metadata")
                .toList();
        return candidates.stream()
                .filter(dir -> paths.contains(dir + "/meta.properties"))
                .findFirst()
                .orElse(candidates.get(0));
    }

    boolean hasMetadata() {
        return roles().controller() && paths.contains(metadataDir() + "/raft");
    }

    /** Whether it is an initial voter that has run, and without its metadata could now create a second quorum. */
    boolean lostMetadata() {
        return roles().controller()
                && metadataDir().startsWith("/")
                && !hasMetadata()
                && !running
                && paths.contains(home + "/server.log")
                && !initialVoters().isEmpty();
    }

    /** The directories that the file names, and that the host has yet to look into. */
    List<String> unprobed() {
        List<String> dirs = new ArrayList<>(List.of(get("metadata.log.dir")));
        logDirs().stream().filter(dir -> !dir.isEmpty()).forEach(dir -> dirs.addAll(List.of(dir, dir + "/__metadata")));
        dirs.removeIf(dir -> !dir.startsWith("/") || probed.contains(dir));
        return dirs;
    }
}
