package io.flotilla.cli.plan;

import java.util.List;
import java.util.Optional;

/**
 * Where a script looks for the cluster.
 *
 * @param names the entries of --hosts, as HOST or USER@HOST; a single name for a local cluster
 * @param dir the value of --dir
 * @param bin the scripts' folder, for the commands that messages suggest
 * @param options the options with which another script finds the same cluster, each after a space
 */
record Hosts(List<String> names, List<String> unreachable, boolean remote, String dir, String bin, String options) {
    static Hosts of(Arguments arguments) {
        return new Hosts(
                arguments.list("hosts"),
                arguments.list("unreachable"),
                arguments.flag("remote"),
                arguments.text("dir"),
                arguments.text("bin"),
                arguments.text("options"));
    }

    List<String> reachable() {
        return names.stream().filter(host -> !unreachable.contains(host)).toList();
    }

    /** The address that the host's nodes advertise. */
    String address(String host) {
        return remote ? host.substring(host.indexOf('@') + 1) : "127.0.0.1";
    }

    Optional<String> withAddress(String address) {
        return names.stream().filter(host -> address(host).equals(address)).findFirst();
    }

    /** The prefix of a message about the host. */
    String prefix(String host) {
        return remote ? host + ": " : "";
    }

    String command(String script) {
        return bin + "/" + script + options;
    }
}
