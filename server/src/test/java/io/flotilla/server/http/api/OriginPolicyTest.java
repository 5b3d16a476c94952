package io.flotilla.server.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.server.http.HttpException;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.util.NetUtil;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OriginPolicyTest {
    private static void check(String host, String header, String value) {
        HttpHeaders headers = new DefaultHttpHeaders().add("Host", host);
        if (header != null) {
            headers.add(header, value);
        }
        OriginPolicy.check(
                headers, NetUtil.createInetAddressFromIpAddressString("192.0.2.1"), Set.of("node1", "2001:db8::1"));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            LocalHost:1,,
            [::1]:1,,
            [2001:db8:0::1],,
            192.0.2.1:1,,
            127.0.0.1:1, Origin,         http://127.0.0.1:1
            node1,       Referer,        https://node1/console
            node1,       Sec-Fetch-Site, same-origin
            node1,       Sec-Fetch-Site, none
            """)
    void sameOriginRequestsToAKnownHostAreAllowed(String host, String header, String value) {
        assertThatCode(() -> check(host, header, value)).doesNotThrowAnyException();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            localhost.example,,
            127.0.0.1.example:1,,
            192.0.2.2,,
            0.0.0.0:1,,
            '',,
            a.example:1, Origin,         http://a.example:1
            127.0.0.1:1, Origin,         http://127.0.0.1:10
            node1,       Origin,         null
            node1,       Referer,        http://node1.example/
            node1,       Sec-Fetch-Site, same-site
            node1,       Sec-Fetch-Site, cross-site
            """)
    void unknownHostsAndCrossOriginRequestsAreRefused(String host, String header, String value) {
        assertThatThrownBy(() -> check(host, header, value))
                .isInstanceOfSatisfying(
                        HttpException.class, e -> assertThat(e.status()).isEqualTo(403));
    }
}
