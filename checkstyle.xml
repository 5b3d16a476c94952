<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN" "https://checkstyle.org/dtds/configuration_1_3.dtd">
<!-- Source rules for the whole tree: mvn -N -Pchecks checkstyle:check
     They are regular expressions that rely on the formatter, because TreeWalker takes two minutes to parse the tree. -->
<module name="Checker">
  <module name="FileTabCharacter"/>
  <module name="LineLength">
    <property name="fileExtensions" value="java,proto"/>
    <property name="max" value="120"/>
    <!-- The default exempts imports. -->
    <property name="ignorePattern" value="^$"/>
  </module>
  <module name="RegexpSingleline">
    <property name="format" value="\b(TODO|FIXME|XXX|HACK)\b"/>
    <property name="message" value="Finish the work or file an issue."/>
  </module>
  <module name="RegexpSingleline">
    <property name="fileExtensions" value="sh"/>
    <property name="format" value="[^|]\| *(head\b|grep( -\w+)* -\w*[qm])"/>
    <property name="message" value="This reader exits early, so SIGPIPE can kill the writer and fail the pipeline. Read all input."/>
  </module>
  <module name="JavadocPackage"><property name="id" value="mainPackageInfo"/></module>
  <module name="RegexpMultiline">
    <!-- Matches annotations and a signature whose closing brace, at the same indentation, is not among the next 59 lines. -->
    <property name="fileExtensions" value="java"/>
    <property name="format" value="(?x) ^(\x20++)
        (?= (?:@.*\n (?:\1\x20.*\n)*+ \1)*+ (?!.*\b(?:class|interface|enum|record)\x20[A-Z]) [\w&lt;][^;={(]*+ (?: \([^;{]*+ (?:\{(?![}\n])[^;{]*+)*+ )? \{\n )
        (?: .*+\n (?=\n|\1[^}]) ){59}"/>
    <property name="message" value="Method is longer than 60 lines, including annotations and signature."/>
  </module>
  <module name="RegexpSingleline">
    <property name="fileExtensions" value="java"/>
    <property name="format" value="^(?!\s*+(/?\*|//))[^&quot;]*\b(class|interface|enum|record) \w*(Utils?|Helper|Common|Impl)\b"/>
    <property name="message" value="Name a type after what it does, without Util, Helper, Common or Impl."/>
  </module>
  <module name="RegexpSingleline">
    <property name="id" value="testSleep"/>
    <property name="fileExtensions" value="java"/>
    <property name="format" value="^(?!\s*+(/?\*|//)).*\bsleep\s*\("/>
    <property name="message" value="Wait for a condition instead of sleeping."/>
  </module>
  <module name="RegexpSingleline">
    <property name="id" value="pureLock"/>
    <property name="fileExtensions" value="java"/>
    <property name="format" value="^(?!\s*+(/?\*|//)).*\bsynchronized\b"/>
    <property name="message" value="Pure packages take no locks."/>
  </module>
  <module name="RegexpMultiline">
    <!-- Only a top-level type and its Javadoc start in the first column. -->
    <property name="id" value="mainTypeJavadoc"/>
    <property name="fileExtensions" value="java"/>
    <property name="format" value="(?s)\A(?!.*?^/\*\*[\s*]*+\w(?:[^.*]|\*(?!/))+? (?:[^.*]|\*(?!/))++\.).*?^public "/>
    <property name="message" value="A public type needs Javadoc that starts with a sentence."/>
  </module>
  <module name="RegexpMultiline">
    <property name="id" value="packageJavadoc"/>
    <property name="fileExtensions" value="java"/>
    <property name="format" value="\A(?!/\*\*[\s*]*+\w(?:[^.*]|\*(?!/))+? (?:[^.*]|\*(?!/))++\.)."/>
    <property name="message" value="A package needs Javadoc that starts with a sentence."/>
  </module>
  <module name="RegexpMultiline">
    <property name="id" value="packageNullMarked"/>
    <property name="fileExtensions" value="java"/>
    <property name="format" value="(?s)\A(?!.*?^@(org\.jspecify\.annotations\.)?NullMarked$)."/>
    <property name="message" value="A package must be @NullMarked."/>
  </module>

  <!-- The files that a rule does not apply to. -->
  <module name="SuppressionSingleFilter">
    <property name="id" value="mainPackageInfo"/>
    <property name="files" value="/src/test/(java|clients)/"/>
  </module>
  <module name="SuppressionSingleFilter">
    <property name="id" value="mainTypeJavadoc"/>
    <property name="files" value="/src/test/java/"/>
  </module>
  <module name="SuppressionSingleFilter">
    <property name="id" value="testSleep"/>
    <property name="files" value="/src/main/java/"/>
  </module>
  <module name="SuppressionSingleFilter">
    <property name="id" value="packageJavadoc"/>
    <property name="files" value="(?&lt;!package-info)\.java$"/>
  </module>
  <module name="SuppressionSingleFilter">
    <property name="id" value="packageNullMarked"/>
    <property name="files" value="(?&lt;!package-info)\.java$"/>
  </module>
  <module name="SuppressionSingleFilter">
    <!-- The packages of PurityRules.PURE. ArchUnit cannot see synchronized blocks. -->
    <property name="id" value="pureLock"/>
    <property name="files" value="^(?!.*/src/main/java/io/flotilla/(model|sim/disk|mirror/compare|quorum/(log|command|placement|liveness)|broker/(replication/isr|storage/truncation|coordinator/[a-z]+/core))/)"/>
  </module>
</module>
