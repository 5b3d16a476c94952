package io.flotilla.schema.protobuf;

import com.google.protobuf.Descriptors.FileDescriptor;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The files that Confluent's serializers import without registering them. Each group is loaded at its first use. */
final class BuiltInImports {
    static final String CONFLUENT_META = "confluent/meta.proto";

    private BuiltInImports() {}

    static @Nullable FileDescriptor find(String name) {
        if (name.startsWith("google/protobuf/")) {
            return WellKnown.FILES.get(name);
        } else if (name.startsWith("google/type/")) {
            return GoogleTypes.FILES.get(name);
        }
        return switch (name) {
            case CONFLUENT_META -> Confluent.META;
            case "confluent/type/decimal.proto", "confluent/types/decimal.proto" -> Confluent.DECIMAL;
            default -> null;
        };
    }

    private static Map<String, FileDescriptor> byName(FileDescriptor... files) {
        return Stream.of(files).collect(Collectors.toUnmodifiableMap(FileDescriptor::getName, file -> file));
    }

    private static final class WellKnown {
        static final Map<String, FileDescriptor> FILES = byName(
                com.google.protobuf.AnyProto.getDescriptor(),
                com.google.protobuf.ApiProto.getDescriptor(),
                com.google.protobuf.DescriptorProtos.getDescriptor(),
                com.google.protobuf.DurationProto.getDescriptor(),
                com.google.protobuf.EmptyProto.getDescriptor(),
                com.google.protobuf.FieldMaskProto.getDescriptor(),
                com.google.protobuf.SourceContextProto.getDescriptor(),
                com.google.protobuf.StructProto.getDescriptor(),
                com.google.protobuf.TimestampProto.getDescriptor(),
                com.google.protobuf.TypeProto.getDescriptor(),
                com.google.protobuf.WrappersProto.getDescriptor());
    }

    private static final class GoogleTypes {
        static final Map<String, FileDescriptor> FILES = byName(
                com.google.type.CalendarPeriodProto.getDescriptor(),
                com.google.type.ColorProto.getDescriptor(),
                com.google.type.DateProto.getDescriptor(),
                com.google.type.DateTimeProto.getDescriptor(),
                com.google.type.DayOfWeekProto.getDescriptor(),
                com.google.type.DecimalProto.getDescriptor(),
                com.google.type.ExprProto.getDescriptor(),
                com.google.type.FractionProto.getDescriptor(),
                com.google.type.IntervalProto.getDescriptor(),
                com.google.type.LatLngProto.getDescriptor(),
                com.google.type.LocalizedTextProto.getDescriptor(),
                com.google.type.MoneyProto.getDescriptor(),
                com.google.type.MonthProto.getDescriptor(),
                com.google.type.PhoneNumberProto.getDescriptor(),
                com.google.type.PostalAddressProto.getDescriptor(),
                com.google.type.QuaternionProto.getDescriptor(),
                com.google.type.TimeOfDayProto.getDescriptor());
    }

    private static final class Confluent {
        static final FileDescriptor META = Linker.compile("""
                syntax = "proto3";
                package confluent;
                import "google/protobuf/descriptor.proto";
                message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; }
                extend google.protobuf.FileOptions { Meta file_meta = 1088; }
                extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
                extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
                extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
                extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }
                """, List.of()).file();
        static final FileDescriptor DECIMAL = Linker.compile("""
                syntax = "proto3";
                package confluent.type;
                message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }
                """, List.of()).file();
    }
}
