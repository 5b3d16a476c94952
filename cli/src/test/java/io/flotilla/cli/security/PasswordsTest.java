package io.flotilla.cli.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.cli.common.CommandFailure;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A password file holds the password on its first line. */
class PasswordsTest {
    @ParameterizedTest
    @ValueSource(strings = {" p\u00e4ss ", " p\u00e4ss \nnext", "\uFEFF p\u00e4ss \r\n"})
    void onlyTheLineEndingAndTheByteOrderMarkAreRemoved(String text) throws Exception {
        assertThat(read(text)).isEqualTo(" p\u00e4ss ");
    }

    @Test
    void theLengthIsBounded() throws Exception {
        assertThat(read("x".repeat(1_024) + "\r\n")).hasSize(1_024);
        assertThatThrownBy(() -> read("x".repeat(1_025))).hasMessageContaining("too long");
        assertThatThrownBy(() -> read("\nsecond")).hasMessageContaining("empty");
    }

    private static String read(String text) throws IOException, CommandFailure {
        return Passwords.firstLine(new ByteArrayInputStream(text.getBytes(UTF_8)));
    }
}
