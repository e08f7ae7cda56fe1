<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.rutile</groupId>
    <artifactId>rutile-parent</artifactId>
    <version>0.7.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>rutile-coprocessor</artifactId>
  <name>Rutile: pushed-down queries</name>

  <dependencies>
    <dependency>
      <groupId>com.google.guava</groupId>
      <artifactId>guava</artifactId>
    </dependency>
    <dependency>
      <groupId>io.rutile</groupId>
      <artifactId>rutile-base</artifactId>
    </dependency>
    <dependency>
      <groupId>io.rutile</groupId>
      <artifactId>rutile-engine</artifactId>
    </dependency>
    <dependency>
      <groupId>io.rutile</groupId>
      <artifactId>rutile-proto</artifactId>
    </dependency>
    <dependency>
      <groupId>io.rutile</groupId>
      <artifactId>rutile-txn</artifactId>
    </dependency>
    <dependency>
      <groupId>org.agrona</groupId>
      <artifactId>agrona</artifactId>
    </dependency>
    <dependency>
      <groupId>io.rutile</groupId>
      <artifactId>rutile-base</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.rutile</groupId>
      <artifactId>rutile-engine</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.rutile</groupId>
      <artifactId>rutile-txn</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
