package io.flotilla.chaos.cluster;

import com.github.dockerjava.api.exception.DockerException;
import com.github.dockerjava.api.model.Network.Ipam;
import java.util.concurrent.ThreadLocalRandom;
import org.testcontainers.containers.Network;

/**
 * An internal container network that reaches only this host. Addresses are static, so that a container keeps its
 * address across restarts. The caller closes it.
 */
final class PrivateNetwork implements AutoCloseable {
    private static final int ATTEMPTS_MAX = 20;

    private final String prefix;
    private final Network network;
    private final int roundTripMs;
    private final int offset;

    private PrivateNetwork(String prefix, Network network, int roundTripMs, int offset) {
        this.offset = offset;
        this.roundTripMs = roundTripMs;
        this.prefix = prefix;
        this.network = network;
    }

    /** Picks a random /24 in 10.192.0.0/11 that the engine does not use yet. */
    static PrivateNetwork create(int roundTripMs) {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        for (int attempt = 1; ; attempt++) {
            String prefix = "10." + random.nextInt(192, 224) + "." + random.nextInt(256) + ".";
            Network network = Network.builder()
                    .createNetworkCmdModifier(command -> command.withInternal(true)
                            .withIpam(new Ipam().withConfig(new Ipam.Config().withSubnet(prefix + "0/24"))))
                    .build();
            try {
                network.getId();
                return new PrivateNetwork(prefix, network, roundTripMs, 0);
            } catch (DockerException e) {
                if (attempt == ATTEMPTS_MAX) {
                    throw new IllegalStateException(
                            "the container engine could not create a network; the last subnet tried was " + prefix
                                    + "0/24",
                            e);
                }
            }
        }
    }

    /** Returns a view whose addresses are 128 higher. Closing it leaves the network open. */
    PrivateNetwork upperHalf() {
        return new PrivateNetwork(prefix, network, 0, 128);
    }

    /** What the nodes add to a round trip between them. */
    int roundTripMs() {
        return roundTripMs;
    }

    Network network() {
        return network;
    }

    /** The address with this last octet, 2 to 254. */
    String address(int last) {
        return prefix + (offset + last);
    }

    @Override
    public void close() {
        if (offset == 0) {
            network.close();
        }
    }
}
