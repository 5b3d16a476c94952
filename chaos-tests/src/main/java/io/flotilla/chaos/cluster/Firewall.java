package io.flotilla.chaos.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The iptables rules in the network namespace of one running container. */
public final class Firewall {
    private final Path namespace;

    Firewall(long pid) {
        this.namespace = Path.of("/proc", Long.toString(pid), "ns", "net");
    }

    /** Drops the packets that match a chain and its conditions, such as "INPUT -s 10.0.0.1". */
    public void drop(String match) throws IOException {
        iptables("-A " + match + " -j DROP");
    }

    public long droppedPackets() throws IOException {
        return iptables("-L -n -v -x")
                .lines()
                .filter(line -> line.contains(" DROP "))
                .mapToLong(line -> Long.parseLong(line.strip().split(" ", 2)[0]))
                .sum();
    }

    public void clear() throws IOException {
        iptables("-F");
    }

    Path namespace() throws IOException {
        if (Files.isSameFile(namespace, Path.of("/proc/self/ns/net"))) {
            throw new IllegalStateException(namespace + " is the host's network namespace, not a container's");
        }
        return namespace;
    }

    private String iptables(String arguments) throws IOException {
        return Host.run(("nsenter --net=" + namespace() + " iptables -w " + arguments).split(" "));
    }
}
