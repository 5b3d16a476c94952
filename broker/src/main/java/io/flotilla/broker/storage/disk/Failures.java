package io.flotilla.broker.storage.disk;

import io.flotilla.model.disk.DescriptorExhaustion;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskException.Kind;
import io.flotilla.model.error.Errno;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Classifies the operating system's I/O errors. */
final class Failures {
    private Failures() {}

    static DiskException of(String what, IOException cause) {
        return new DiskException(kindOf(cause), what + ": " + describe(cause), cause);
    }

    /** Whether an open failed with EMFILE or ENFILE. */
    static boolean isOutOfDescriptors(IOException cause) {
        return DescriptorExhaustion.caused(cause)
                || (cause instanceof FileSystemException failure
                        && failure.getReason() != null
                        && anyOpenFailsWith(failure.getReason()));
    }

    /** For an unknown translation: if opening /dev/null fails for the same reason, the disk is not the cause. */
    private static boolean anyOpenFailsWith(String reason) {
        try {
            FileChannel.open(Path.of("/dev/null")).close();
            return false;
        } catch (IOException e) {
            return e instanceof FileSystemException failure && reason.equals(failure.getReason());
        }
    }

    private static Kind kindOf(IOException cause) {
        if (cause instanceof NoSuchFileException) {
            return Kind.NOT_FOUND;
        }
        if (cause instanceof FileAlreadyExistsException) {
            return Kind.ALREADY_EXISTS;
        }
        if (cause instanceof AccessDeniedException) {
            return Kind.ACCESS_DENIED;
        }
        if (cause instanceof ClosedChannelException) {
            return Kind.CLOSED;
        }
        return Errno.ENOSPC.matches(cause) || Errno.EDQUOT.matches(cause) ? Kind.FULL : Kind.IO;
    }

    private static boolean lacksInodes(FileSystemException failure) {
        Path folder =
                failure.getFile() == null ? null : Path.of(failure.getFile()).getParent();
        return folder != null && Statvfs.inodesOf(folder).free() == 0;
    }

    private static String describe(IOException cause) {
        String message = cause.getMessage();
        if (Errno.ENOSPC.matches(cause) && cause instanceof FileSystemException failure && lacksInodes(failure)) {
            return message + "; the file system is out of inodes, see df -i";
        }
        if (cause instanceof FileSystemException failure && failure.getReason() == null) {
            // The JDK's message is only the path.
            return switch (kindOf(cause)) {
                case NOT_FOUND -> message + ": no such file or directory";
                case ALREADY_EXISTS -> message + ": a file of that name already exists";
                case ACCESS_DENIED -> message + ": permission denied";
                default -> String.valueOf(message);
            };
        }
        return message == null ? cause.getClass().getSimpleName() : message;
    }
}
