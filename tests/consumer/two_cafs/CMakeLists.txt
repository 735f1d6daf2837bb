# A program that already uses a CAF with a package file of its own, which is 0.18 or later.
cmake_minimum_required(VERSION 4.4)
project(two_cafs LANGUAGES CXX)
add_library(CAF::core INTERFACE IMPORTED)
find_package(gossamer 0.8 REQUIRED)
