package io.flotilla.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WireBytesTest {
    @Test
    void countsBothDirectionsOfOldAndNewConnections() {
        WireBytes before = WireBytes.parse("""
                0      0      127.0.0.1:29000 127.0.0.1:40001
                \t cubic rto:204 bytes_sent:150 bytes_acked:100 bytes_received:10 segs_out:3
                0      0      127.0.0.1:29000 127.0.0.1:40002
                \t cubic rto:204 bytes_acked:7777
                """);
        WireBytes after = WireBytes.parse("""
                0      512    127.0.0.1:29000 127.0.0.1:40001
                \t cubic rto:204 bytes_sent:999 bytes_acked:300 bytes_received:30 segs_out:9
                0      0      [::ffff:127.0.0.1]:29010 [::ffff:127.0.0.1]:40003
                \t cubic rto:204 bytes_received:5
                """);

        assertThat(after.since(before)).isEqualTo(225);
    }
}
