package io.flotilla.cli.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.cli.common.CommandFailure;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A password file holds the password on its first line. */
class PasswordsTest {
    @TempDir
    Path folder;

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

    @Test
    void standardInputIsReadOnlyToTheEndOfTheLine() throws Exception {
        var in = new ByteArrayInputStream("\uFEFFp\u00e4ss\r\nnext".getBytes(UTF_8));

        assertThat(Passwords.readLine(in)).isEqualTo("p\u00e4ss");
        assertThat(in).hasContent("next");
    }

    @Test
    void aFileInUtf16HoldsTheSamePassword() throws Exception {
        assertThat(read("\uFEFFp\u00e4ss\r\n", UTF_16LE)).isEqualTo("p\u00e4ss");
    }

    @Test
    void aFileThatCannotBeDecodedIsRefusedWithoutQuotingIt() {
        for (Charset charset : List.of(ISO_8859_1, UTF_16LE)) {
            assertThatThrownBy(() -> read("hunter\u00e4", charset))
                    .hasMessageContainingAll("save", "UTF-8")
                    .hasMessageNotContaining("hunter");
        }
        assertThatThrownBy(() -> read("\uFEFF")).hasMessageContaining("empty");
    }

    private String read(String text) throws IOException, CommandFailure {
        return read(text, UTF_8);
    }

    private String read(String text, Charset charset) throws IOException, CommandFailure {
        return Passwords.read(Files.writeString(folder.resolve("password"), text, charset));
    }
}
