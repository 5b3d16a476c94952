package io.flotilla.server;

import ch.qos.logback.core.Context;
import ch.qos.logback.core.encoder.EchoEncoder;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.RollingPolicyBase;
import ch.qos.logback.core.rolling.RolloverFailure;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.util.Duration;
import ch.qos.logback.core.util.FileSize;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;

/** Appends to a log file, and keeps earlier ones as FILE.1 to FILE.9. Rotates only between writes. Thread-safe. */
final class RollingLogFile extends OutputStream {
    static final int OLD_FILES_MAX = 9;

    private final RollingFileAppender<byte[]> appender = new RollingFileAppender<>();

    RollingLogFile(Context context, String file, FileSize maxSize) throws IOException {
        appender.setContext(context);
        appender.setName(file);
        appender.setFile(file);
        appender.setEncoder(new EchoEncoder<>() {
            @Override
            public byte[] encode(byte[] entry) {
                return entry;
            }
        });

        var window = new RollingPolicyBase() {
            @Override
            public String getActiveFileName() {
                return file;
            }

            @Override
            public void rollover() {
                shift(file);
            }
        };
        window.setParent(appender);
        window.start();
        appender.setRollingPolicy(window);

        var trigger = new SizeBasedTriggeringPolicy<byte[]>();
        trigger.setMaxFileSize(maxSize);
        trigger.setCheckIncrement(Duration.buildByMilliseconds(0));
        trigger.start();
        appender.setTriggeringPolicy(trigger);

        appender.start();
        if (!appender.isStarted()) {
            throw new IOException("cannot open " + file);
        }
    }

    /** Logback's FixedWindowRollingPolicy does this too, but misreads a path with a percent sign or parentheses. */
    private static void shift(String file) {
        try {
            for (int i = OLD_FILES_MAX; i > 0; i--) {
                Path newer = Path.of(i == 1 ? file : file + "." + (i - 1));
                if (Files.exists(newer)) {
                    Files.move(newer, Path.of(file + "." + i), StandardCopyOption.REPLACE_EXISTING);
                }
            }
        } catch (IOException e) {
            throw new RolloverFailure("cannot rotate " + file, e);
        }
    }

    @Override
    public void write(byte[] entry) {
        if (entry.length > 0) { // or the flush before an exit could leave an empty file
            appender.doAppend(entry);
        }
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        write(Arrays.copyOfRange(bytes, offset, offset + length));
    }

    @Override
    public void write(int oneByte) {
        write(new byte[] {(byte) oneByte});
    }

    @Override
    public void close() {
        appender.stop();
    }
}
