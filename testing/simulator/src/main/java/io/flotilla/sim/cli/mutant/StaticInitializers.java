package io.flotilla.sim.cli.mutant;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/** Compares the static initializers of class files. javac also generates one for the cases of an enum switch. */
final class StaticInitializers {
    private StaticInitializers() {}

    static boolean areEqual(byte[] one, byte[] other) {
        return Arrays.equals(initializerOnly(one), initializerOnly(other));
    }

    /** Writes a class file with a new constant pool, no debug information and no other member. */
    private static byte[] initializerOnly(byte[] file) {
        ClassReader reader = new ClassReader(file);
        ClassWriter writer = new ClassWriter(0);
        writer.visit(Opcodes.V17, 0, reader.getClassName(), null, reader.getSuperName(), null);
        ClassVisitor filter = new ClassVisitor(Opcodes.ASM9) {
            @Override
            public @Nullable MethodVisitor visitMethod(
                    int access, String name, String descriptor, String signature, String[] exceptions) {
                return name.equals("<clinit>") ? writer.visitMethod(access, name, descriptor, null, null) : null;
            }
        };
        reader.accept(filter, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
        return writer.toByteArray();
    }
}
