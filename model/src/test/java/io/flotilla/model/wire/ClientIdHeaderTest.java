package io.flotilla.model.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClientIdHeaderTest {
    @ParameterizedTest
    @ValueSource(strings = {"", "billing", "账单-café", " padded ", "two\nlines", "😀"})
    void anIdArrivesUnchanged(String clientId) {
        assertThat(ClientIdHeader.read(headers(clientId))).isEqualTo(clientId);
    }

    @Test
    void olderBrokersGetTheTextHeader() {
        assertThat(headers("账单-café").get(Metadata.Key.of("flotilla-client-id", Metadata.ASCII_STRING_MARSHALLER)))
                .isEqualTo("??-caf?");
    }

    @Test
    void aLongIdIsTruncatedBetweenCharacters() {
        assertThat(ClientIdHeader.read(headers("a" + "😀".repeat(5_000)))).isEqualTo("a" + "😀".repeat(1_023));
    }

    private static Metadata headers(String clientId) {
        Metadata headers = new Metadata();
        ClientIdHeader.write(headers, clientId);
        return headers;
    }
}
