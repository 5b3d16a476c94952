from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

COMPATIBILITY_BACKWARD: Compatibility
COMPATIBILITY_BACKWARD_TRANSITIVE: Compatibility
COMPATIBILITY_FORWARD: Compatibility
COMPATIBILITY_FORWARD_TRANSITIVE: Compatibility
COMPATIBILITY_FULL: Compatibility
COMPATIBILITY_FULL_TRANSITIVE: Compatibility
COMPATIBILITY_NONE: Compatibility
COMPATIBILITY_UNSPECIFIED: Compatibility
DESCRIPTOR: _descriptor.FileDescriptor
SCHEMA_TYPE_AVRO: SchemaType
SCHEMA_TYPE_JSON: SchemaType
SCHEMA_TYPE_PROTOBUF: SchemaType
SCHEMA_TYPE_UNSPECIFIED: SchemaType
SUBJECT_MODE_IMPORT: SubjectMode
SUBJECT_MODE_READONLY: SubjectMode
SUBJECT_MODE_READWRITE: SubjectMode
SUBJECT_MODE_UNSPECIFIED: SubjectMode

class CheckCompatibilityRequest(_message.Message):
    __slots__ = ["schema", "subject", "version"]
    SCHEMA_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    schema: Schema
    subject: str
    version: int
    def __init__(self, subject: _Optional[str] = ..., schema: _Optional[_Union[Schema, _Mapping]] = ..., version: _Optional[int] = ...) -> None: ...

class CheckCompatibilityResponse(_message.Message):
    __slots__ = ["incompatibilities"]
    INCOMPATIBILITIES_FIELD_NUMBER: _ClassVar[int]
    incompatibilities: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, incompatibilities: _Optional[_Iterable[str]] = ...) -> None: ...

class ConfigureSubjectRequest(_message.Message):
    __slots__ = ["compatibility", "force", "mode", "subject"]
    COMPATIBILITY_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    compatibility: Compatibility
    force: bool
    mode: SubjectMode
    subject: str
    def __init__(self, subject: _Optional[str] = ..., compatibility: _Optional[_Union[Compatibility, str]] = ..., mode: _Optional[_Union[SubjectMode, str]] = ..., force: bool = ...) -> None: ...

class ConfigureSubjectResponse(_message.Message):
    __slots__ = ["previous"]
    PREVIOUS_FIELD_NUMBER: _ClassVar[int]
    previous: SubjectSettings
    def __init__(self, previous: _Optional[_Union[SubjectSettings, _Mapping]] = ...) -> None: ...

class DeleteSchemasRequest(_message.Message):
    __slots__ = ["permanent", "subject", "version"]
    PERMANENT_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    permanent: bool
    subject: str
    version: int
    def __init__(self, subject: _Optional[str] = ..., version: _Optional[int] = ..., permanent: bool = ...) -> None: ...

class DeleteSchemasResponse(_message.Message):
    __slots__ = ["versions"]
    VERSIONS_FIELD_NUMBER: _ClassVar[int]
    versions: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, versions: _Optional[_Iterable[int]] = ...) -> None: ...

class DescribeSubjectRequest(_message.Message):
    __slots__ = ["subject"]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    subject: str
    def __init__(self, subject: _Optional[str] = ...) -> None: ...

class DescribeSubjectResponse(_message.Message):
    __slots__ = ["effective", "subject"]
    EFFECTIVE_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    effective: SubjectSettings
    subject: Subject
    def __init__(self, subject: _Optional[_Union[Subject, _Mapping]] = ..., effective: _Optional[_Union[SubjectSettings, _Mapping]] = ...) -> None: ...

class GetSchemaRequest(_message.Message):
    __slots__ = ["guid", "id", "serialized"]
    GUID_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    SERIALIZED_FIELD_NUMBER: _ClassVar[int]
    guid: str
    id: int
    serialized: bool
    def __init__(self, id: _Optional[int] = ..., guid: _Optional[str] = ..., serialized: bool = ...) -> None: ...

class GetSchemaResponse(_message.Message):
    __slots__ = ["guid", "id", "schema", "versions"]
    GUID_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_FIELD_NUMBER: _ClassVar[int]
    VERSIONS_FIELD_NUMBER: _ClassVar[int]
    guid: str
    id: int
    schema: Schema
    versions: _containers.RepeatedCompositeFieldContainer[SchemaVersion]
    def __init__(self, id: _Optional[int] = ..., guid: _Optional[str] = ..., schema: _Optional[_Union[Schema, _Mapping]] = ..., versions: _Optional[_Iterable[_Union[SchemaVersion, _Mapping]]] = ...) -> None: ...

class GetSchemaVersionRequest(_message.Message):
    __slots__ = ["include_deleted", "serialized", "subject", "version"]
    INCLUDE_DELETED_FIELD_NUMBER: _ClassVar[int]
    SERIALIZED_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    include_deleted: bool
    serialized: bool
    subject: str
    version: int
    def __init__(self, subject: _Optional[str] = ..., version: _Optional[int] = ..., include_deleted: bool = ..., serialized: bool = ...) -> None: ...

class GetSchemaVersionResponse(_message.Message):
    __slots__ = ["referenced_by", "version"]
    REFERENCED_BY_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    referenced_by: _containers.RepeatedScalarFieldContainer[int]
    version: SchemaVersion
    def __init__(self, version: _Optional[_Union[SchemaVersion, _Mapping]] = ..., referenced_by: _Optional[_Iterable[int]] = ...) -> None: ...

class ListSubjectsRequest(_message.Message):
    __slots__ = ["prefix", "start_after"]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    START_AFTER_FIELD_NUMBER: _ClassVar[int]
    prefix: str
    start_after: str
    def __init__(self, prefix: _Optional[str] = ..., start_after: _Optional[str] = ...) -> None: ...

class ListSubjectsResponse(_message.Message):
    __slots__ = ["next_start_after", "subjects"]
    NEXT_START_AFTER_FIELD_NUMBER: _ClassVar[int]
    SUBJECTS_FIELD_NUMBER: _ClassVar[int]
    next_start_after: str
    subjects: _containers.RepeatedCompositeFieldContainer[Subject]
    def __init__(self, subjects: _Optional[_Iterable[_Union[Subject, _Mapping]]] = ..., next_start_after: _Optional[str] = ...) -> None: ...

class LookUpSchemaRequest(_message.Message):
    __slots__ = ["include_deleted", "schema", "serialized", "subject"]
    INCLUDE_DELETED_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_FIELD_NUMBER: _ClassVar[int]
    SERIALIZED_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    include_deleted: bool
    schema: Schema
    serialized: bool
    subject: str
    def __init__(self, subject: _Optional[str] = ..., schema: _Optional[_Union[Schema, _Mapping]] = ..., include_deleted: bool = ..., serialized: bool = ...) -> None: ...

class LookUpSchemaResponse(_message.Message):
    __slots__ = ["version"]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    version: SchemaVersion
    def __init__(self, version: _Optional[_Union[SchemaVersion, _Mapping]] = ...) -> None: ...

class RegisterSchemaRequest(_message.Message):
    __slots__ = ["imported", "schema", "subject"]
    IMPORTED_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    imported: SchemaImport
    schema: Schema
    subject: str
    def __init__(self, subject: _Optional[str] = ..., schema: _Optional[_Union[Schema, _Mapping]] = ..., imported: _Optional[_Union[SchemaImport, _Mapping]] = ...) -> None: ...

class RegisterSchemaResponse(_message.Message):
    __slots__ = ["created", "version"]
    CREATED_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    created: bool
    version: SchemaVersion
    def __init__(self, version: _Optional[_Union[SchemaVersion, _Mapping]] = ..., created: bool = ...) -> None: ...

class Schema(_message.Message):
    __slots__ = ["metadata", "references", "text", "type"]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    REFERENCES_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    metadata: SchemaMetadata
    references: _containers.RepeatedCompositeFieldContainer[SchemaReference]
    text: str
    type: SchemaType
    def __init__(self, type: _Optional[_Union[SchemaType, str]] = ..., text: _Optional[str] = ..., references: _Optional[_Iterable[_Union[SchemaReference, _Mapping]]] = ..., metadata: _Optional[_Union[SchemaMetadata, _Mapping]] = ...) -> None: ...

class SchemaImport(_message.Message):
    __slots__ = ["deleted", "force", "guid", "id", "version"]
    DELETED_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    GUID_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    deleted: bool
    force: bool
    guid: str
    id: int
    version: int
    def __init__(self, id: _Optional[int] = ..., version: _Optional[int] = ..., guid: _Optional[str] = ..., deleted: bool = ..., force: bool = ...) -> None: ...

class SchemaMetadata(_message.Message):
    __slots__ = ["properties"]
    class PropertiesEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    PROPERTIES_FIELD_NUMBER: _ClassVar[int]
    properties: _containers.ScalarMap[str, str]
    def __init__(self, properties: _Optional[_Mapping[str, str]] = ...) -> None: ...

class SchemaReference(_message.Message):
    __slots__ = ["name", "subject", "version"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    name: str
    subject: str
    version: int
    def __init__(self, name: _Optional[str] = ..., subject: _Optional[str] = ..., version: _Optional[int] = ...) -> None: ...

class SchemaVersion(_message.Message):
    __slots__ = ["deleted", "guid", "id", "schema", "subject", "version"]
    DELETED_FIELD_NUMBER: _ClassVar[int]
    GUID_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    deleted: bool
    guid: str
    id: int
    schema: Schema
    subject: str
    version: int
    def __init__(self, subject: _Optional[str] = ..., version: _Optional[int] = ..., id: _Optional[int] = ..., guid: _Optional[str] = ..., schema: _Optional[_Union[Schema, _Mapping]] = ..., deleted: bool = ...) -> None: ...

class Subject(_message.Message):
    __slots__ = ["encodes_keys", "mirror", "name", "settings", "versions"]
    ENCODES_KEYS_FIELD_NUMBER: _ClassVar[int]
    MIRROR_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    SETTINGS_FIELD_NUMBER: _ClassVar[int]
    VERSIONS_FIELD_NUMBER: _ClassVar[int]
    encodes_keys: bool
    mirror: str
    name: str
    settings: SubjectSettings
    versions: _containers.RepeatedCompositeFieldContainer[SchemaVersion]
    def __init__(self, name: _Optional[str] = ..., versions: _Optional[_Iterable[_Union[SchemaVersion, _Mapping]]] = ..., settings: _Optional[_Union[SubjectSettings, _Mapping]] = ..., mirror: _Optional[str] = ..., encodes_keys: bool = ...) -> None: ...

class SubjectSettings(_message.Message):
    __slots__ = ["compatibility", "mode"]
    COMPATIBILITY_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    compatibility: Compatibility
    mode: SubjectMode
    def __init__(self, compatibility: _Optional[_Union[Compatibility, str]] = ..., mode: _Optional[_Union[SubjectMode, str]] = ...) -> None: ...

class SchemaType(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class Compatibility(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class SubjectMode(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
