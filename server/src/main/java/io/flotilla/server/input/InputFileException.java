package io.flotilla.server.input;

import java.io.IOException;
import java.nio.file.Path;

/** An input file is unreadable or malformed. The message names the file, the line if known, and the cause. */
public final class InputFileException extends IOException {
    private static final long serialVersionUID = 1L;

    private final String file;
    private final String problem;

    public InputFileException(Path file, String problem) {
        super(file + ": " + problem);
        this.file = file.toString();
        this.problem = problem;
    }

    /** @param line counted from 1 */
    public InputFileException(Path file, int line, String problem) {
        this(file, "line " + line + ": " + problem);
    }

    public String file() {
        return file;
    }

    /** The message without the file name. */
    public String problem() {
        return problem;
    }
}
