package io.flotilla.server.input;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PropertiesFileTest {
    @TempDir
    Path folder;

    @Test
    void utf8FilesGiveTheSameValuesAsTheJdk() throws IOException {
        List<String> tokens = List.of(
                "a", "b", "ö", "=", ":", " ", "\t", "\f", "#", "!", "\\", "\\", "\n", "\n", "\r", "\r\n", "\uFFFD",
                "\u2028");
        Random random = new Random(1);
        for (int i = 0; i < 2000; i++) {
            String text =
                    random.ints(20, 0, tokens.size()).mapToObj(tokens::get).collect(Collectors.joining()) + "z";
            Properties expected = new Properties();
            expected.load(new StringReader(text));

            PropertiesFile file = read(text);

            assertThat(file.values()).as(ErrorMessages.excerpt(text)).isEqualTo(Map.copyOf(expected));
            assertThat(file.problems()).isEmpty();
        }
    }

    @Test
    void lineNumbersCountCommentsAndContinuations() throws IOException {
        assertThat(read("# c\\\r\na=1,\\\r\n  2\r\n\r\n\uFEFFb=3").lines()).isEqualTo(Map.of("a", 2, "b", 5));
    }

    @Test
    void valuesThatOnlyResembleCommentsOrQuotesGetNoWarning() throws IOException {
        assertThat(read("a=#\nb=\"\nc=CLIENT://h:1\nd=/disk#2\ne=;\nf=it's\nf=it's")
                        .warnings())
                .isEmpty();
    }

    /** Kafka reads its properties as ISO-8859-1. */
    @Test
    void latin1IsAcceptedInACommentAndRefusedInAValue() throws IOException {
        Path path = Files.writeString(folder.resolve("kafka"), "# Köln\na=K\\u00f6ln\nb=Köln\n", ISO_8859_1);

        PropertiesFile file = PropertiesFile.read(path);

        assertThat(file.values()).containsEntry("a", "Köln");
        assertThat(file.problems()).containsExactly("line 3: not valid UTF-8 or UTF-16; save the file as UTF-8");
    }

    @Test
    void endlessAndBinaryFilesAreRefused() throws IOException {
        Path binary = Files.write(folder.resolve("zip"), new byte[] {'P', 'K', 3, 4, 0, (byte) 0x9c});

        assertThatThrownBy(() -> PropertiesFile.read(Path.of("/dev/zero"))).hasMessageContaining("limit of 1 MiB");
        assertThatThrownBy(() -> PropertiesFile.read(binary)).hasMessageContaining("not a text file");
    }

    @Test
    void validUtf8MayHoldANul() throws IOException {
        assertThat(read("a=b\0c").values()).containsEntry("a", "b\0c");
    }

    private PropertiesFile read(String text) throws IOException {
        return PropertiesFile.read(Files.writeString(Files.createTempFile(folder, "test", ".properties"), text));
    }
}
