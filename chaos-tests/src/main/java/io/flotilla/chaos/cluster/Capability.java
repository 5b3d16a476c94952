package io.flotilla.chaos.cluster;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;

/** What a fault needs from the host besides a container engine. */
public enum Capability {
    FIREWALL("network faults", "iptables util-linux", "iptables nsenter"),
    PACKET_DELAY("delayed links", "iptables python3 util-linux", "iptables nsenter python3"),
    LOOP_DISKS("disk faults", "e2fsprogs util-linux xfsprogs", "mkfs.ext4 fsfreeze fallocate setsid xfs_io"),
    FAKE_TIME("clock faults", "libfaketime", "");

    private final String purpose;
    private final String packages;
    private final String programs;

    Capability(String purpose, String packages, String programs) {
        this.purpose = purpose;
        this.packages = packages;
        this.programs = programs;
    }

    /** Describes the missing requirement and how to install it; empty if the host has the capability. */
    public Optional<String> missing() {
        if (this == FAKE_TIME) {
            return FakeTime.library().isPresent()
                    ? Optional.empty()
                    : Optional.of(purpose + " require libfaketime; run: apt-get install " + packages);
        }
        if (!Host.run("id", "-u").equals("0")) {
            return Optional.of(purpose + " require root; run as root, or choose a kill, pause or rolling scenario");
        }
        if (this == LOOP_DISKS && !Files.exists(Path.of("/dev/loop-control"))) {
            return Optional.of(purpose + " require loop devices, but /dev/loop-control is missing; run: modprobe loop");
        }
        return Arrays.stream(programs.split(" "))
                .filter(program -> Arrays.stream(
                                System.getenv().getOrDefault("PATH", "").split(":"))
                        .noneMatch(directory -> Files.isExecutable(Path.of(directory, program))))
                .findFirst()
                .map(program -> purpose + " require " + program + " on the PATH; run: apt-get install " + packages);
    }
}
