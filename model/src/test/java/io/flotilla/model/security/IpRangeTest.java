package io.flotilla.model.security;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Ranges are parsed and matched as in Kafka's ACLs. */
class IpRangeTest {
    @ParameterizedTest
    @CsvSource({
        "192.0.2.0/24, 192.0.2.0, true",
        "192.0.2.0/24, 192.0.2.255, true",
        "192.0.2.0/24, 192.0.3.0, false",
        "192.0.2.77/24, 192.0.2.1, true",
        "192.0.2.128/25, 192.0.2.127, false",
        "192.0.2.1/32, 192.0.2.1, true",
        "192.0.2.1/32, 192.0.2.0, false",
        "192.0.2.0/24, ::ffff:192.0.2.5, true",
        "0.0.0.0/0, 255.255.255.255, true",
        "0.0.0.0/0, ::1, false",
        "::/0, 192.0.2.1, false",
        "::/0, ffff::, true",
        "2001:DB8::/32, 2001:db8:ffff:0:0:0:0:1, true",
        "2001:db8::/32, 2001:db9::, false",
        "2001:db8::/65, 2001:db8::7fff:0:0:0, true",
        "2001:db8::/65, 2001:db8::8000:0:0:0, false",
        "::1/128, 0:0:0:0:0:0:0:1, true",
        "::1/128, ::, false",
        "::0.0.0.0/128, ::, true",
        "1:2:3:4:5:6:7::/128, 1:2:3:4:5:6:7:0, true",
        "::192.0.2.0/120, 0:0:0:0:0:0:c000:205, true",
        "fe80::/10, fe80:0:0:0:0:0:0:1%eth0, true"
    })
    void aRangeContainsTheAddressesOfItsFamilyThatHaveItsPrefix(String range, String address, boolean contained) {
        assertThat(IpRange.ofCidr(range)
                        .orElseThrow()
                        .contains(IpRange.ofPeer(address).orElseThrow()))
                .isEqualTo(contained);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "192.0.2.0",
                "192.0.2.0/",
                "192.0.2.0/33",
                "192.0.2.0/-1",
                "192.0.2.0/a",
                "192.0.2.0/8/8",
                "192.0.2.256/24",
                "192.0.2/24",
                "192.0.2.0.0/24",
                "010.0.0.0/8",
                "/8",
                "example.com/8",
                "::/129",
                "::ffff:192.0.2.0/24",
                "1::2::3/64",
                ":::/64",
                ":1/64",
                "1:2:3:4:5:6:7/64",
                "1:2:3:4::5:6:7:8/64",
                "12345::/64",
                "+1::/64",
                "fe80::%eth0/10"
            })
    void anInvalidRangeIsRejected(String text) {
        assertThat(IpRange.ofCidr(text)).isEmpty();
    }
}
