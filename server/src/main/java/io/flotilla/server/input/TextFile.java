package io.flotilla.server.input;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.regex.Pattern;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.Charsets;
import org.apache.commons.io.input.BOMInputStream;

/**
 * The decoded content of a file in UTF-8, or in UTF-16 with a byte order mark, without that mark. Bytes in any other
 * encoding become U+FFFD: parsers ignore them in comments and call {@link #requireDecoded} on the text they use.
 * Immutable.
 */
public final class TextFile {
    private static final char REPLACEMENT = '\uFFFD';
    /** Concatenated files have a byte order mark at the start of later lines too. */
    private static final Pattern LINE_END = Pattern.compile("(\r\n?|\n)\uFEFF?");

    private final Path path;
    private final String text;
    private final boolean malformed;

    private TextFile(Path path, String text, boolean malformed) {
        this.path = path;
        this.text = text;
        this.malformed = malformed;
    }

    /** Reads a file or a pipe to its end; refuses one that is binary or larger than {@code maxMebibytes}. */
    public static TextFile read(Path path, int maxMebibytes) throws InputFileException {
        try (InputStream in = Files.newInputStream(path)) {
            return read(in, path, maxMebibytes);
        } catch (InputFileException e) {
            throw e;
        } catch (FileSystemException e) {
            throw new InputFileException(path, ErrorMessages.reason(e));
        } catch (IOException e) {
            throw new InputFileException(path, "cannot be read: " + ErrorMessages.describe(e));
        }
    }

    /** Likewise reads a stream, which it does not close. The path names it in errors. */
    public static TextFile read(InputStream in, Path path, int maxMebibytes) throws IOException {
        int maxBytes = maxMebibytes << 20;
        BOMInputStream content = BOMInputStream.builder()
                .setInputStream(in)
                .setByteOrderMarks(ByteOrderMark.UTF_8, ByteOrderMark.UTF_16LE, ByteOrderMark.UTF_16BE)
                .get();
        byte[] bytes = content.readNBytes(maxBytes + 1);
        if (bytes.length > maxBytes) {
            throw new InputFileException(
                    path, "larger than the limit of " + maxMebibytes + " MiB; check the path, or use a smaller file");
        }
        Charset charset = Charsets.toCharset(content.getBOMCharsetName(), StandardCharsets.UTF_8);
        String text = new String(bytes, charset);
        boolean malformed = text.indexOf(REPLACEMENT) >= 0 && !Arrays.equals(text.getBytes(charset), bytes);
        int nul = text.indexOf('\0');
        if (nul >= 0 && (malformed || nul < Character.BYTES)) {
            throw new InputFileException(
                    path, "not a text file, or UTF-16 without a byte order mark; save it as plain text in UTF-8");
        }
        return new TextFile(path, text, malformed);
    }

    /** The content with every line ending converted to LF. */
    public String text() {
        return LINE_END.matcher(text).replaceAll("\n");
    }

    /** The content with its own line endings, for files without comments; throws unless all of it was decoded. */
    public String verbatimText() throws InputFileException {
        if (malformed) {
            String head = text.substring(0, text.indexOf(REPLACEMENT) + 1);
            requireDecoded(head, (int) head.lines().count());
        }
        return text;
    }

    /** Throws if {@code part}, taken from the given line, contains bytes that could not be decoded. */
    public void requireDecoded(String part, int line) throws InputFileException {
        if (malformed && part.indexOf(REPLACEMENT) >= 0) {
            throw new InputFileException(path, line, "not valid UTF-8 or UTF-16; save the file as UTF-8");
        }
    }
}
