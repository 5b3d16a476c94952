package io.flotilla.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.testkit.internal.FreePorts;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class FreePortsTest {
    @Test
    void noOtherJvmCanHoldTheBlockOfATakenPort() {
        List<Integer> ports = FreePorts.take(250);

        assertThat(ports).hasSize(250).doesNotHaveDuplicates();
        for (int port : ports) {
            assertThatThrownBy(() -> new DatagramSocket(port / 100 * 100, InetAddress.getLoopbackAddress()).close())
                    .isInstanceOf(BindException.class);
        }
    }
}
